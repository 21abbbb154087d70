'use strict';
// The modules of Node.js that the package uses. All other files take them from here, because require() cannot load them in a bundle
// that esbuild writes as an ES module. There, builtins.mjs supplies them: keep the two lists the same.

const LOADERS = {
  async_hooks: () => require('node:async_hooks'),
  crypto: () => require('node:crypto'),
  dns: () => require('node:dns'),
  events: () => require('node:events'),
  fs: () => require('node:fs'),
  net: () => require('node:net'),
  os: () => require('node:os'),
  path: () => require('node:path'),
  timers: () => require('node:timers'),
  tls: () => require('node:tls'),
  util: () => require('node:util'),
  worker_threads: () => require('node:worker_threads'),
};

function load(name) {
  try {
    return LOADERS[name]();
  } catch {
    // getBuiltinModule() exists since Node.js 20.16, and serves bundles that only require() the package.
    return builtins.imported[name] ?? process.getBuiltinModule?.(name);
  }
}

// The modules are loaded lazily, because loading dns opens a handle.
const builtins = { imported: {} };
for (const name of Object.keys(LOADERS)) Object.defineProperty(builtins, name, { get: () => load(name) });

module.exports = builtins;
