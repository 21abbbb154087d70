'use strict';
// The package in the bundlers and the test runner that programs use. A tool that is not installed is skipped.
//
//   TEST_SERVERS  URLs of running servers. tools/package/npm.sh sets it in a Debian that has all of the tools, and no test is skipped.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { execFile } = require('node:child_process');
const { before, describe, it } = require('node:test');
const { folder, tempDir, startServers, urlsOf } = require('./support.js');

let servers = process.env.TEST_SERVERS;
before(async () => { servers ??= urlsOf(await startServers(1)).join(); });

const isInstalled = (tool) =>
  process.env.PATH.split(path.delimiter).some((each) => fs.existsSync(path.join(each, tool)));
const needs = (tool) =>
  ({ skip: !process.env.TEST_SERVERS && !isInstalled(tool) && `${tool} is not installed` });

/** A folder with these files, in which the package is installed. */
function project(files) {
  const cwd = fs.mkdtempSync(path.join(tempDir, 'project-'));
  const filter = (file) => !file.endsWith('.wasm'); // The build has it there, the package does not.
  fs.cpSync(folder, path.join(cwd, 'node_modules/libredlock'), { recursive: true, filter });
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(path.join(cwd, name), text);
  return cwd;
}

/** Returns all that it has written. It has to succeed. */
const run = (cwd, [command, ...args]) => new Promise((resolve, reject) => {
  const env = { ...process.env, REDLOCK_NODES: servers, NO_COLOR: '1' };
  execFile(command, args, { cwd, env }, (error, stdout, stderr) => {
    if (error) reject(new Error(`${error.message}\n${stdout}`));
    else resolve(stdout + stderr);
  });
});

const PROGRAM = {
  'required.cjs': "module.exports = require('libredlock');",
  'main.mjs': `
    import library, { Redlock } from 'libredlock';
    import required from './required.cjs';

    // Only a worker thread can keep the lease through this.
    const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2500);

    async function main() {
      console.log(library.Redlock === Redlock, required.Redlock === Redlock);
      const name = 'bundle ' + process.pid;
      await new Redlock({ worker: false }).using(name, (signal, lock) => console.log(lock.held));
      await new Redlock().using(name, { ttl: 2000 }, (signal, lock) => console.log(block() && lock.held));
    }
    main().catch((error) => console.log(error.name, error.code, error.message));`,
};
const WHOLE = 'true true\ntrue\ntrue\n';

const esbuild = (...flags) => (file) =>
  ['esbuild', 'main.mjs', '--bundle', '--platform=node', `--outfile=dist/${file}`, ...flags];
const webpack = (file) =>
  ['webpack', './main.mjs', '--mode=production', '--target=node', `--output-filename=${file}`];
const rollup = (format) => (file) =>
  ['rollup', 'main.mjs', '-p', 'node-resolve', '-p', 'commonjs', '-f', format, '-o', `dist/${file}`];

describe('a bundle', { concurrency: 2 }, () => {
  for (const [name, file, command] of [
    ['esbuild', 'main.cjs', esbuild()],
    ['esbuild, minified', 'main.cjs', esbuild('--minify')],
    ['esbuild', 'main.mjs', esbuild('--format=esm')],
    ['esbuild, minified', 'main.mjs', esbuild('--format=esm', '--minify')],
    ['webpack', 'main.cjs', webpack],
    ['Rollup', 'main.cjs', rollup('cjs')],
    ['Rollup', 'main.mjs', rollup('es')],
  ]) {
    it(`runs as built: ${file} by ${name}`, needs(command(file)[0]), async () => {
      const cwd = project(PROGRAM);
      assert.doesNotMatch(await run(cwd, command(file)), /warning|\(!\)/i);
      fs.rmSync(path.join(cwd, 'node_modules'), { recursive: true });
      fs.writeFileSync(path.join(cwd, 'dist/worker.js'), 'console.log("another worker");');
      assert.equal(await run(cwd, [process.execPath, `dist/${file}`]), WHOLE);
    });
  }

  it('runs if the package is external', needs('esbuild'), async () => {
    const cwd = project(PROGRAM);
    await run(cwd, esbuild('--external:libredlock')('main.cjs'));
    assert.equal(await run(cwd, [process.execPath, 'dist/main.cjs']), WHOLE);
  });
});

it('import, default import and require give the same classes', async () => {
  assert.equal(await run(project(PROGRAM), [process.execPath, 'main.mjs']), WHOLE);
});

it('Jest runs it, also with jsdom or fake timers, and finds no open handle', needs('jest'), async () => {
  const test = (environment) => `/** @jest-environment ${environment} */
    const { Redlock } = require('libredlock');
    test.each([false, undefined])('worker: %s', async (worker) => {
      const client = new Redlock({ worker });
      const { signal } = new AbortController();
      const work = (alarm, lock) => [alarm.aborted, lock.held];
      expect(await client.using('jest', { signal }, work)).toEqual([false, true]);
      await client.acquire('jest ' + process.pid, { ttl: 30000 });
      expect(await client.peek('jest ' + process.pid)).toStrictEqual({ remaining: expect.any(Number), shared: false });
      await client.close();
    }, 60000);`;
  const cwd = project({
    'package.json': '{ "jest": { "transform": {}, "cacheDirectory": "<rootDir>/cache" } }',
    'node.test.js': test('node'),
    'jsdom.test.js': test('jsdom'),
    'fake.test.js': `jest.useFakeTimers(); ${test('node')}`,
  });
  const output = await run(cwd, ['jest', '--detectOpenHandles']);
  assert.match(output, /6 passed/);
  assert.doesNotMatch(output, /open handle/);
});
