'use strict';
// Many clients, many waits and many locks in one program.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { clientOf, count, javascript, startServers, until, urlsOf } = require('./support.js');

let servers;
let environment;
before(async () => {
  servers = await startServers(3);
  environment = { REDLOCK_NODES: urlsOf(servers).join() };
});

async function play(text) {
  const { status, stdout, stderr } = await javascript(text, [], environment).end();
  assert.deepEqual([status, stderr], [0, '']);
  return stdout;
}

describe('a program prints its own words alone', { concurrency: true }, () => {
  it('with 30 clients', async () => {
    const stdout = await play(`
      const clients = Array.from({ length: 30 }, () => new Redlock());
      const locks = await Promise.all(clients.map((client, i) => client.acquire('clients ' + i)));
      console.log(locks.every(({ held }) => held));
      await Promise.all(clients.map((client) => client.close()));`);
    assert.equal(stdout, 'true');
  });

  it('with 12 clients in threads', async () => {
    const stdout = await play(`
      const clients = Array.from({ length: 12 }, () => new Redlock({ worker: true }));
      await Promise.all(clients.map((client) => client.using('threads', () => {})));
      console.log(clients.length);`);
    assert.equal(stdout, '12');
  });

  it('with one signal for many waits, and takes its listeners away', async () => {
    const stdout = await play(`
      const { getEventListeners } = require('node:events');
      const client = new Redlock(), { signal } = new AbortController();
      await Promise.all(Array.from({ length: 30 },
        (_, i) => client.using('signals ' + i, { signal }, () => {})));
      console.log(getEventListeners(signal, 'abort').length);`);
    assert.equal(stdout, '0');
  });

  it('with the signal of a lock that has many listeners', async () => {
    const stdout = await play(`
      await new Redlock().using('listeners', async (signal) => {
        const { setTimeout } = require('node:timers/promises');
        await Promise.all(Array.from({ length: 30 }, () => setTimeout(50, undefined, { signal })));
      });
      console.log('done');`);
    assert.equal(stdout, 'done');
  });
});

describe('ten thousand waits for one lock', () => {
  it('come to their end, one after the other', async (t) => {
    const client = clientOf(t, servers, { ttl: 60000 });
    const first = await clientOf(t, servers).acquire('crowd', { ttl: 60000 });
    let inside = 0, most = 0, done = 0;
    const waits = Array.from({ length: 10000 }, () => client.using('crowd', async () => {
      most = Math.max(most, ++inside);
      await null;
      inside--;
      done++;
    }));
    await until(async () => (await client.metrics()).includes('waiting'));
    await first.release();
    await Promise.all(waits);
    assert.deepEqual([most, done], [1, 10000]);
    await until(async () => await count(servers, 'crowd') === 0);
  });

  it('can all be canceled at once', async (t) => {
    const client = clientOf(t, servers);
    const lock = await clientOf(t, servers).acquire('canceled', { ttl: 60000 });
    const controller = new AbortController();
    const waits = Array.from({ length: 10000 }, () =>
      client.acquire('canceled', { signal: controller.signal }).catch(({ name }) => name));
    setTimeout(() => controller.abort(), 100);
    assert.deepEqual([...new Set(await Promise.all(waits))], ['AbortError']);
    await lock.release();
    await client.using('canceled', () => {});
  });
});
