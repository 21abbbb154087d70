'use strict';
// Two things that happen to locks in the same moment.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { clientOf, count, startServers, together } = require('./support.js');

let servers;
before(async () => { servers = await startServers(3); });

describe('when two leases end at once', together, () => {
  it('a lock that is acquired just then is not notified of them', async (t) => {
    const client = clientOf(t, servers);
    const options = { ttl: 500, atRisk: 1 };
    const locks = await Promise.all(['one', 'two'].map((name) => client.acquire(name, options)));
    const told = new Promise((resolve) => {
      for (const [i, { signal }] of locks.entries()) {
        signal.addEventListener('abort', () => {
          locks[1 - i].release().catch(() => {});
          resolve(Promise.all([0, 1, 2].map((n) => client.acquire(`${i} ${n}`, { renew: true }))));
        });
      }
    });
    for (const end = Date.now() + 600; Date.now() < end;); // Both are told after this.
    const [next] = await told;
    assert.deepEqual([next.held, next.signal.aborted], [true, false]);
  });
});

describe('a signal that fires while a lock is adopted', together, () => {
  for (const worker of [false, true]) {
    const where = worker ? 'in a thread' : 'here';
    it(`leaves the lock to the process that holds it, ${where}`, async (t) => {
      const holder = clientOf(t, servers);
      const adopter = clientOf(t, servers, { worker });
      await (await adopter.acquire(`other ${where}`)).release();
      for (let turns = 0; turns < 10; turns++) {
        const name = `adopted ${where} ${turns}`;
        const { token } = await holder.acquire(name, { ttl: 60000 });
        const controller = new AbortController();
        const adopted = adopter.adopt(name, { ttl: 60000, token, signal: controller.signal });
        adopted.catch(() => {});
        for (let i = 0; i < turns; i++) await new Promise(setImmediate);
        controller.abort(new Error('no need'));
        const lock = await adopted.catch(({ message }) => assert.equal(message, 'no need'));
        await lock?.leave();
        await adopter.peek(name); // All that was sent before has arrived.
        assert.equal(await count(servers, name), 3, `after ${turns} turns`);
      }
    });
  }
});

describe('while a lock is released', together, () => {
  for (const worker of [false, true]) {
    const where = worker ? 'in a thread' : 'here';
    it(`it is not held, and its signal does not fire, ${where}`, async (t) => {
      const client = clientOf(t, servers, { worker });
      const lock = await client.acquire(`released ${worker}`);
      const { signal } = lock;
      const released = lock.release();
      assert.deepEqual([lock.held, lock.validity, signal.aborted], [false, 0, false]);
      await released;
      assert.deepEqual([lock.held, lock.validity, signal.aborted], [false, 0, false]);
    });
  }
});
