'use strict';
// The limits of the process that the package runs in: its stack and its memory.

const assert = require('node:assert/strict');
const { before, it } = require('node:test');
const { javascript, startServers, urlsOf } = require('./support.js');

let urls;
before(async () => { urls = urlsOf(await startServers(1)); });

async function outputOf(text) {
  const { status, stdout, stderr } = await javascript(text, urls).end();
  assert.deepEqual([status, stderr], [0, '']);
  return stdout;
}

for (const worker of [false, true]) {
  it(`a stack overflow of the program leaves the client whole (worker: ${worker})`, async () => {
    const { status, stdout, stderr } = await javascript(`
      const client = new Redlock(args, { worker: ${worker}, nodeTimeout: 10000 });
      const kept = await client.acquire('kept', { ttl: 60000 });
      // Act at each depth, from the end of the stack upwards, until there was room for it.
      async function atTheEnd(act) {
        const promises = [];
        const dive = (left) => {
          try { left = dive(left); } catch {}
          if (left === 0) return 0;
          try { promises.push(act(promises.length)); } catch {}
          return left - 1;
        };
        dive(1500);
        const results = await Promise.allSettled(promises);
        for (const { reason } of results) if (reason && reason.name !== 'RangeError') throw reason;
        return results.filter(({ value }) => value).map(({ value }) => value);
      }
      await atTheEnd(() => kept.held && kept.validity && kept.token);
      const locks = await atTheEnd((i) => client.acquire('deep ' + i, { ttl: 60000 }));
      await atTheEnd((i) => locks[i % locks.length].release());
      await Promise.all(locks.filter((lock) => lock.held).map((lock) => lock.release()));
      console.log(locks.length > 0, kept.held);
      await kept.release();
      await client.drain();
      await client.close();`, urls).end();
    // Node.js itself complains of promises that are rejected at the very end of the stack.
    assert.deepEqual([status, stdout], [0, 'true true'], stderr.slice(-2000));
  });

  it(`a closed client leaves nothing behind (worker: ${worker})`, async () => {
    await outputOf(`
      require('node:v8').setFlagsFromString('--expose-gc');
      const collect = require('node:vm').runInNewContext('gc');
      const { readdirSync } = require('node:fs');
      const { setTimeout: sleep } = require('node:timers/promises');
      const memories = [];
      WebAssembly.Instance = new Proxy(WebAssembly.Instance, {
        construct(Instance, values) {
          const instance = new Instance(...values);
          if (instance.exports.memory) memories.push(new WeakRef(instance.exports.memory));
          return instance;
        },
      });
      const count = () => readdirSync('/proc/self/fd').length + readdirSync('/proc/self/task').length;
      async function use() {
        const client = new Redlock(args, { worker: ${worker} });
        await client.acquire('left', { renew: true });
        await client.close();
      }
      async function cleared(most) {
        const end = Date.now() + 30000;
        do {
          if (Date.now() > end) throw new Error('a socket, a thread or a memory is left');
          await sleep(20);
          collect();
        } while (count() > most || memories.some((memory) => memory.deref()));
      }
      await require('node:fs/promises').stat('/'); // Starts the thread pool of Node.js.
      await use();
      await cleared(Infinity);
      const before = count();
      for (let i = 0; i < 3; i++) await use();
      await cleared(before);`);
  });
}

it('reports a fault that happens in a call of the program, and closes', async () => {
  assert.equal(await outputOf(`
    let isBroken = false;
    WebAssembly.Instance = new Proxy(WebAssembly.Instance, {
      construct(Instance, values) {
        const { exports } = new Instance(...values);
        const start = (...given) => isBroken ? exports.start(-8, 0) : exports.start(...given);
        return { exports: { ...exports, start } };
      },
    });
    const client = new Redlock(args, { worker: false });
    const lock = await client.acquire('fault');
    isBroken = true;
    const failed = client.acquire('next').catch(({ code }) => code);
    await client.close();
    console.log(await failed, lock.held, lock.signal.reason.code);`), 'EFAULT false EFAULT');
});
