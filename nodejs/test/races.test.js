'use strict';
// Two things that happen to locks in the same moment.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { block, clientOf, count, javascript, startServers, together, until, urlsOf } =
  require('./support.js');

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

describe('at the moment at which `held` becomes false', () => {
  for (const worker of [false, true]) {
    it(`every operation fails as expired, ${worker ? 'in a thread' : 'here'}`, async (t) => {
      const client = clientOf(t, servers, { worker });
      for (let round = 0; round < 8; round++) {
        for (const act of ['extend', 'leave', 'release']) {
          const options = { ttl: 100, token: round % 2 === 0 ? undefined : 'own' };
          const lock = await client.acquire(`over ${worker} ${round} ${act}`, options);
          while (lock.held);
          await assert.rejects(lock[act](), { code: 'EEXPIRED' });
        }
      }
    });
  }
});

/** acquire() returns at a quorum. An extension sets the key on a server that connected later. */
async function acquireEverywhere(client, name) {
  const lock = await client.acquire(name, { ttl: 60000 });
  await until(async () => {
    await lock.extend();
    return await count(servers, name) === servers.length;
  });
  return lock;
}

describe('a signal that fires while a lock is adopted', together, () => {
  for (const worker of [false, true]) {
    const where = worker ? 'in a thread' : 'here';
    it(`leaves the lock to the process that holds it, ${where}`, async (t) => {
      const holder = clientOf(t, servers);
      const adopter = clientOf(t, servers, { worker });
      await (await adopter.acquire(`other ${where}`)).release();
      for (let turns = 0; turns < 10; turns++) {
        const name = `adopted ${where} ${turns}`;
        const { token } = await acquireEverywhere(holder, name);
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

const isTaken = async (name) => await count(servers, name) >= 2;

for (const worker of [false, true]) {
  const where = worker ? 'in a thread' : 'here';

  describe(`an adoption that the program has not seen succeed, ${where}`, () => {
    it('leaves the keys when the client is closed', async (t) => {
      const holder = clientOf(t, servers);
      for (let turns = 0; turns < 4; turns++) {
        const name = `closed ${where} ${turns}`;
        const { token } = await holder.acquire(name, { ttl: 60000 });
        const adopter = clientOf(t, servers, { worker });
        await adopter.peek(name);
        const adopted = adopter.adopt(name, { token }).then(() => 'adopted', ({ code }) => code);
        for (let i = 0; i < turns; i++) await new Promise(setImmediate);
        block(50); // The answers arrive, or the worker thread's message does.
        await adopter.close();
        const outcome = [await adopted, await isTaken(name)];
        assert.deepEqual(outcome, outcome[1] ? ['ECLOSED', true] : ['adopted', false]);
      }
    });

    it('leaves the keys when the process exits', async (t) => {
      const name = `exit ${where}`;
      const { token } = await clientOf(t, servers).acquire(name, { ttl: 60000 });
      const { stdout } = await javascript(`
        const [name, token, ...urls] = args;
        const client = new Redlock(urls, { worker: ${worker}, trace: (line) => {
          if (!line.includes('held for')) return;
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
          console.log('decided');
          process.exit();
        } });
        await client.adopt(name, { token });
        console.log('adopted');`, [name, token, ...urlsOf(servers)]).end();
      assert.deepEqual([stdout, await isTaken(name)], ['decided', true]);
    });
  });

  describe(`a lock with a token of the program that is being left, ${where}`, together, () => {
    const ways = {
      'using() that does not await it': (client, name) =>
        client.using(name, { token: 'own' }, (_, lock) => { lock.leave(); }),
      'await using': async (client, name) => {
        const lock = await client.acquire(name, { token: 'own' });
        lock.leave();
        if (Symbol.asyncDispose) await lock[Symbol.asyncDispose]();
      },
      'release() and extend()': async (client, name) => {
        const lock = await client.acquire(name, { token: 'own' });
        const left = lock.leave();
        assert.equal(lock.held, false);
        await Promise.all([left, assert.rejects(lock.extend()), assert.rejects(lock.release())]);
      },
    };
    for (const [way, leave] of Object.entries(ways)) {
      it(`is not released by ${way}`, async (t) => {
        const client = clientOf(t, servers, { worker }), name = `left ${where} ${way}`;
        await leave(client, name);
        await client.close();
        assert.ok(await isTaken(name));
      });
    }
  });
}
