'use strict';
// Programs with several threads or processes, each with a client of its own.

const assert = require('node:assert/strict');
const cluster = require('node:cluster');
const { once } = require('node:events');
const fs = require('node:fs');
const path = require('node:path');
const { before, describe, it } = require('node:test');
const { Worker } = require('node:worker_threads');
const { clientOf, count, tempDir, startServers, until, urlsOf } = require('./support.js');

const folder = require.resolve(process.env.REDLOCK_PACKAGE ?? '../../build/nodejs');

let servers;
before(async () => { servers = await startServers(3); });

/** A thread with a client: what it says, and its end. */
function thread(t, text) {
  const worker = new Worker(`
    const { parentPort: parent } = require('node:worker_threads');
    const { Redlock } = require(${JSON.stringify(folder)});
    const client = new Redlock(${JSON.stringify(urlsOf(servers))});
    (async () => { ${text} })();`, { eval: true });
  const messages = [];
  worker.on('message', (word) => messages.push(word));
  worker.on('error', (error) => messages.push(error.message));
  const ended = new Promise((resolve) => { worker.on('exit', resolve); });
  t.after(() => worker.terminate());
  return { worker, messages, ended };
}

describe('threads with a client in each', { concurrency: true }, () => {
  it('exclude each other, and end by themselves', async (t) => {
    const inside = new Int32Array(new SharedArrayBuffer(8));
    const text = `
      parent.once('message', async (inside) => {
        for (let i = 0; i < 50; i++) {
          await client.using('threads', async () => {
            if (Atomics.add(inside, 0, 1) !== 0) parent.postMessage('two at once');
            await null;
            Atomics.add(inside, 1, 1);
            Atomics.sub(inside, 0, 1);
          });
        }
      });`;
    const threads = Array.from({ length: 4 }, () => thread(t, text));
    for (const { worker } of threads) worker.postMessage(inside);
    assert.deepEqual(await Promise.all(threads.map(({ ended }) => ended)), [0, 0, 0, 0]);
    assert.deepEqual(threads.flatMap(({ messages }) => messages), []);
    assert.deepEqual([...inside], [0, 200]);
  });

  const ends = {
    'process.exit(3)': [3, []],
    'throw new Error("its own")': [1, ['its own']],
    'client.close()': [0, []],
  };
  for (const [i, [end, expected]] of Object.entries(ends).entries()) {
    it(`release their locks by ${end}`, async (t) => {
      const { messages, ended } = thread(t, `
        await client.acquire('thread ${i}', { ttl: 60000 });
        ${end};`);
      assert.deepEqual([await ended, messages], expected);
      await until(async () => await count(servers, `thread ${i}`) === 0);
    });
  }

  it('leave a lock to the end of its lease if they are terminated', async (t) => {
    const { worker, messages } = thread(t, `
      await client.acquire('terminated', { ttl: 1500, renew: true });
      parent.postMessage('held');`);
    await until(() => messages.includes('held'));
    await worker.terminate();
    const client = clientOf(t, servers);
    const lock = await client.acquire('terminated');
    assert.ok(lock.held);
    assert.deepEqual(messages, ['held']);
  });

  it('can have their clients in threads, too', async (t) => {
    const { messages, ended } = thread(t, `
      const inner = new Redlock(${JSON.stringify(urlsOf(servers))}, { worker: true });
      await inner.acquire('inner', { ttl: 60000 });
      parent.postMessage('held');
      process.exit();`);
    assert.deepEqual([await ended, messages], [0, ['held']]);
    await until(async () => await count(servers, 'inner') === 0);
  });

  it('can be terminated at any moment', async (t) => {
    for (let ms = 0; ms < 10; ms++) {
      const { worker, messages } = thread(t, `
        parent.postMessage('here');
        for (;;) await client.using('any moment', { ttl: 500 }, () => {});`);
      await until(() => messages.length > 0);
      await new Promise((resolve) => { setTimeout(resolve, ms); });
      await worker.terminate();
      assert.deepEqual(messages, ['here']);
    }
    await clientOf(t, servers).using('any moment', () => {});
  });
});

describe('the processes of a cluster', () => {
  const program = () => `
    const cluster = require('node:cluster');
    const { Redlock } = require(${JSON.stringify(folder)});
    (async () => {
      const client = new Redlock(${JSON.stringify(urlsOf(servers))});
      const fences = [];
      for (let i = 0; i < 30; i++)
        await client.using('cluster', { fence: true }, (_, { fence }) => { fences.push(fence); });
      await client.acquire('still held', { permits: 3, ttl: 60000 });
      process.send(fences, () => cluster.worker.disconnect());
      process.on('disconnect', () => process.exit());
    })();`;

  it('exclude each other, and release their locks when they are disconnected', async () => {
    const exec = path.join(tempDir, 'cluster.js');
    fs.writeFileSync(exec, program());
    cluster.setupPrimary({ exec, execArgv: [] });
    const workers = Array.from({ length: 3 }, () => cluster.fork());
    const messages = workers.map((worker) => once(worker, 'message'));
    const ended = await Promise.all(workers.map((worker) => once(worker, 'exit')));
    assert.deepEqual(ended, [[0, null], [0, null], [0, null]]);
    const fences = (await Promise.all(messages)).map(([each]) => each);
    for (const each of fences) assert.deepEqual(each, [...each].sort((a, b) => a - b));
    assert.equal(new Set(fences.flat()).size, 90);
    await until(async () => (await servers[0].ask('KEYS', 'still held*')).length === 0);
  });
});
