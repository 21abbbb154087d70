'use strict';
// A client in the worker thread, while JavaScript is busy here.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { before, describe, it } = require('node:test');
const {
  clientOf, count, javascript, Redlock, RedlockError, released, startServers, tempDir, until,
  urlsOf,
} = require('./support.js');

let servers;
let environment;
before(async () => {
  servers = await startServers(3, 'requirepass secret');
  const urls = urlsOf(servers).map((url) => url.replace('//', '//:secret@'));
  environment = { REDLOCK_NODES: urls.join() };
});

const credentials = () => ({ password: 'secret' });
const threadOf = (t, options) => clientOf(t, servers, { worker: true, credentials, ...options });

function work(ms) {
  const end = performance.now() + ms;
  while (performance.now() < end);
}

describe('while JavaScript is busy', () => {
  it('a lock that renews itself is kept', async (t) => {
    const lock = await threadOf(t).acquire('kept', { ttl: 1000, renew: true });
    const { signal, token } = lock;
    for (let i = 0; i < 2; i++) {
      work(1300);
      assert.deepEqual([lock.held, signal.aborted, lock.token], [true, false, token]);
      assert.ok(lock.validity > 0);
      signal.throwIfAborted();
    }
    assert.equal(await servers[0].ask('GET', 'kept'), token);
    await lock.release();
    await released(servers, 'kept');
  });

  it('another one ends, and the program is told before it goes on', async (t) => {
    const client = threadOf(t);
    for (const pause of [() => {}, () => null]) {
      const lock = await client.acquire('over', { ttl: 300 });
      const { signal } = lock;
      work(500);
      await pause();
      assert.deepEqual([lock.held, lock.validity], [false, 0]);
      assert.throws(() => signal.throwIfAborted(), { code: 'EEXPIRED', lock: 'over' });
    }
  });

  it('a lock whose keys were deleted is lost at its next renewal', async (t) => {
    const lock = await threadOf(t).acquire('deleted', { ttl: 3000, renew: true, token: 'own' });
    await until(async () => await count(servers, 'deleted') === 3);
    await Promise.all(servers.map((server) => server.ask('DEL', 'deleted')));
    while (lock.held) work(10);
    assert.equal(lock.signal.reason?.code, 'ELOST');
    await Promise.all(['extend', 'leave', 'release'].map((act) =>
      assert.rejects(lock[act](), { code: 'ELOST' })));
  });

  it('a lease that could not be renewed ends', async (t) => {
    const lock = await threadOf(t).acquire('frozen', { ttl: 1000, renew: true });
    const { signal } = lock;
    t.after(() => servers.forEach((server) => server.thaw()));
    servers.slice(1).forEach((server) => server.freeze());
    work(2000);
    assert.deepEqual([lock.held, signal.aborted], [false, true]);
    assert.ok(signal.reason instanceof RedlockError);
  });
});

describe('a client in a thread', { concurrency: true }, () => {
  it('no lock is held from the moment at which the client is closed', async (t) => {
    const client = threadOf(t);
    const lock = await client.acquire('closing', { ttl: 20000 });
    const closed = client.close();
    assert.deepEqual([lock.held, lock.validity, lock.token], [false, 0, undefined]);
    work(200); // Messages of the worker thread wait.
    assert.equal(lock.held, false);
    await closed;
  });

  it('refuses the same options', async (t) => {
    for (const options of [{ ttl: -1 }, { guard: 'no' }, { none: 1 }, { trace: 5 }]) {
      const [here, there] = [false, true].map((worker) => {
        try {
          new Redlock(urlsOf(servers), { worker, ...options });
          return 'nothing';
        } catch (error) {
          return [error.name, error.code, error.message];
        }
      });
      assert.deepEqual(there, here);
      assert.equal(there[1], 'EINVAL');
    }
    const clients = [clientOf(t, servers, { worker: false }), threadOf(t)];
    const wrong =
      [{ ttl: -1 }, { ttl: () => 1 }, { token: 5 }, { none: 1 }, { fence: 'a' }];
    for (const options of wrong) {
      const [here, there] = await Promise.all(clients.map((client) =>
        client.acquire('wrong', options).then(() => 'nothing', (error) =>
          [error.name, error.code, error.message])));
      assert.deepEqual(there, here);
      assert.equal(there[1], 'EINVAL');
    }
    // It cannot be sent to a thread.
    await assert.rejects(clients[1].acquire('wrong', { token: Symbol('a') }), { code: 'EINVAL' });
  });
});

describe('a program with a client in a thread', { concurrency: true }, () => {
  const run = (text) =>
    javascript(`const client = new Redlock({ worker: true }); ${text}`, [], environment);
  const acquire = (name) => `const lock = await client.acquire('${name}', { ttl: 60000 });`;

  it('ends by itself if nothing is held', async () => {
    for (const text of ['', 'await client.using("idle", () => {});', 'await client.close();'])
      assert.deepEqual(await run(text).end(), { status: 0, stdout: '', stderr: '' }, text);
  });

  const ends = {
    'process.exit(3)': 3,
    'throw new Error("its own")': 1,
    'process.on("SIGTERM", () => process.exit(5)); process.kill(process.pid, "SIGTERM")': 5,
    'client.close()': 0,
    'lock.release(); process.exit()': 0,
  };
  for (const [i, [end, status]] of Object.entries(ends).entries()) {
    it(`releases its locks by ${end}`, async () => {
      const ended = await run(`${acquire(`end ${i}`)} ${end};`).end();
      assert.equal(ended.status, status, ended.stderr);
      await until(async () => await count(servers, `end ${i}`) === 0);
    });
  }

  it('has one thread for all clients, which ends after the last of them', async () => {
    const program = javascript(`
      const workers = [];
      process.on('worker', (worker) => workers.push(worker));
      const clients = [1, 2, 3].map(() => new Redlock());
      await Promise.all(clients.map((client, i) => client.using('one thread ' + i, () => {})));
      await Promise.all(clients.map((client) => client.close()));
      workers[0].on('exit', (status) => console.log(workers.length, status)).ref();`, [], environment);
    assert.deepEqual(await program.end(), { status: 0, stdout: '1 0', stderr: '' });
  });

  it('needs its settings file only while the constructor runs', async () => {
    const file = path.join(tempDir, 'brief.conf');
    fs.writeFileSync(file, `nodes = ${environment.REDLOCK_NODES}`, { mode: 0o600 });
    const program = javascript(`
      const client = new Redlock();
      require('node:fs').rmSync(process.env.REDLOCK_CONFIG);
      await client.using('brief', () => {});`, [], { REDLOCK_CONFIG: file });
    assert.deepEqual(await program.end(), { status: 0, stdout: '', stderr: '' });
  });

  it('runs nothing of the program in its thread', async () => {
    const preloaded = path.join(tempDir, 'preloaded.js');
    fs.writeFileSync(preloaded, 'console.log("preloaded");');
    const text = 'await client.using("preloaded", () => {});';
    const program = javascript(`const client = new Redlock({ worker: true }); ${text}`, [],
      { ...environment, NODE_OPTIONS: `--require ${preloaded}` });
    assert.deepEqual(await program.end(), { status: 0, stdout: 'preloaded', stderr: '' });
  });
});
