'use strict';
// libraries.js - adapters for the lock libraries, each used in its usual way.
//
// REDLOCK_PACKAGE is the directory of our package. NODE_REDLOCK is a directory that contains
// node_modules/redlock and node_modules/ioredis.

const { randomUUID } = require('node:crypto');
const fs = require('node:fs');
const path = require('node:path');

const TTL_MS = 30000;
const DELETE =
  "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) end return 0";

function versionOf(folder) {
  return JSON.parse(fs.readFileSync(path.join(folder, 'package.json'), 'utf8')).version;
}

/** Resolves as soon as a majority of the answers equal @wanted. */
function majority(answers, wanted) {
  let missing = Math.floor(answers.length / 2) + 1;
  return new Promise((resolve, reject) => {
    for (const answer of answers) {
      answer.then((given) => given === wanted && --missing === 0 && resolve(), reject);
    }
  });
}

// Each function returns { connect, versions }, or throws if its library is not installed.
module.exports = {
  libredlock() {
    const { Redlock } = require(path.resolve(process.env.REDLOCK_PACKAGE));
    const connect = (urls, { ttl_ms: ttl = TTL_MS, fixed, fence, shared, permits } = {}) => {
      const guard = process.env.BENCH_GUARD ?? 'off';
      const redlock = new Redlock(urls, { ttl, guard, mismatch: 'ignore' });
      const options = { renew: !fixed };
      if (fence) options.fence = true;
      if (shared) options.shared = true;
      if (permits) options.permits = permits;
      return {
        acquire: (names) => redlock.acquire(names, options),
        release: (lock) => lock.release(),
        peek: (name) => redlock.peek(name),
        close: () => redlock.close(),
      };
    };
    return { connect, versions: {} };
  },

  baseline() {
    const { Baseline } = require('./baseline.js');
    return { connect: (urls) => new Baseline(urls, TTL_MS), versions: {} };
  },

  'node-redlock'() {
    if (!process.env.NODE_REDLOCK) throw new Error('NODE_REDLOCK names no folder');
    const folder = (name) => path.resolve(process.env.NODE_REDLOCK, 'node_modules', name);
    const { default: Redlock } = require(folder('redlock'));
    const { Redis } = require(folder('ioredis'));
    const connect = (urls) => {
      const clients = urls.map((url) => new Redis(url));
      const redlock = new Redlock(clients, { retryCount: -1 }); // It would give up after 10 tries.
      return {
        acquire: (name) => redlock.acquire([name], TTL_MS),
        release: (lock) => lock.release(),
        close: () => clients.forEach((client) => client.disconnect()),
      };
    };
    const versions = {
      'node-redlock': versionOf(folder('redlock')).replace(/^v/, ''),
      ioredis: versionOf(folder('ioredis')),
    };
    return { connect, versions };
  },

  // node-redis has no locks, so this is a typical hand-written one.
  'node-redis'() {
    const { createClient, defineScript } = require('redis');
    const release = defineScript({
      SCRIPT: DELETE,
      NUMBER_OF_KEYS: 1,
      transformArguments: (name, token) => [name, token],
    });
    const connect = async (urls) => {
      const clients = urls.map((url) => createClient({ url, scripts: { release } }));
      await Promise.all(clients.map((client) => client.connect()));
      return {
        async acquire(name) {
          const token = randomUUID();
          const options = { NX: true, PX: TTL_MS };
          await majority(clients.map((client) => client.set(name, token, options)), 'OK');
          return { name, token };
        },
        release: ({ name, token }) =>
          majority(clients.map((client) => client.release(name, token)), 1),
        close: () => Promise.all(clients.map((client) => client.disconnect())),
      };
    };
    return { connect, versions: { 'node-redis': require('redis/package.json').version } };
  },
};
