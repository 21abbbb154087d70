'use strict';
// A listener of a lock's signal may use the lock, even while a call of the work makes the signal fire.

const assert = require('node:assert/strict');
const { it } = require('node:test');
const { block, clientOf, serversOf } = require('./support.js');

for (const worker of [false, true]) {
  it(`lets a listener release a lease that the work finds expired (worker: ${worker})`, { timeout: 60000 }, async (t) => {
    const client = clientOf(t, await serversOf(t, 1), { worker });
    const releases = [];
    const work = async (signal, lock) => {
      signal.addEventListener('abort', () => releases.push(lock.release()));
      while (lock.held) block(50);
      releases.push(lock.release());
      await Promise.allSettled(releases);
    };
    await assert.rejects(client.using('expired', { ttl: 1000, renew: false }, work), { code: /^E(EXPIRED|ATRISK)$/ });
    assert.equal(releases.length, 2);
    for (const release of releases) await assert.rejects(release, { code: 'EEXPIRED' });
    await client.using('next', () => {});
  });
}
