'use strict';
// The end of using(): close() leaves the keys to the running work, and keep checks them.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { clientOf, count, released, sleep, startServers, together, until } = require('./support.js');

let servers;
before(async () => { servers = await startServers(1); });

const LONG = { ttl: 60000 }; // A test that waits for the end of this lease times out.

/** Starts using(), and returns when its work runs. The work goes on until finish() is called, and then calls @last. */
function begin(client, name, options, last) {
  return new Promise((entered) => {
    const result = client.using(name, options, async (signal) => {
      await new Promise((finish) => { entered({ signal, finish, result }); });
      await last?.();
    }).then(() => 'done', ({ code }) => code);
  });
}

for (const worker of [undefined, false]) {
  describe(`with worker: ${worker}`, { ...together, timeout: 45000 }, () => {
    const open = (t) => clientOf(t, servers, { worker, nodeTimeout: 20000, connectTimeout: 20000 });
    const named = (t) => `${t.name} ${worker}`;

    it('close() signals the work, and releases its lock when it ends', async (t) => {
      const client = open(t), name = named(t);
      await client.acquire(`bare ${name}`, LONG);
      const { signal, finish, result } = await begin(client, name, LONG);
      const closed = client.close().then(() => count(servers, name));
      await until(async () => await count(servers, `bare ${name}`) === 0);
      await sleep(200);
      assert.deepEqual([signal.reason.code, await count(servers, name)], ['ECLOSED', 1]);
      finish();
      assert.deepEqual([await result, await closed], ['ECLOSED', 0]);
    });

    it('close() waits for work that goes on only until its lease expires', async (t) => {
      const client = open(t);
      const { finish, result } = await begin(client, named(t), { ttl: 2000 });
      await client.close();
      finish();
      assert.match(await result, /^E(CLOSED|ATRISK)$/);
    });

    it('close() inside the work waits only for other work', async (t) => {
      const client = open(t), name = named(t);
      const other = await begin(client, `other ${name}`, LONG);
      const shutDown = async () => { await Promise.all([sleep(1).then(async () => { await client.close(); })]); };
      const own = await begin(client, name, LONG, shutDown);
      own.finish();
      await until(() => other.signal.aborted);
      other.finish();
      assert.deepEqual([await own.result, await count(servers, name), await count(servers, `other ${name}`)], ['ECLOSED', 1, 0]);
    });

    it('an operation that close() has overtaken rejects', async (t) => {
      const client = open(t);
      await assert.rejects(client.using(named(t), LONG, async (signal, lock) => {
        await new Promise((resolve) => { setImmediate(() => { client.close(); resolve(); }); });
        await assert.rejects(lock.extend(), { code: 'ECLOSED' });
        await sleep(100);
      }), (error) => error.code === 'ECLOSED' && error.cause === undefined);
    });

    it('close() can be the whole work', async (t) => {
      const client = open(t);
      await assert.rejects(client.using(named(t), LONG, () => client.close()), { code: 'ECLOSED' });
    });

    it('close() inside the work does not wait for an earlier close() outside', async (t) => {
      const client = open(t);
      const { finish, result } = await begin(client, named(t), LONG, () => client.close());
      const closed = client.close();
      finish();
      assert.equal(await result, 'ECLOSED');
      await closed;
      await released(servers, named(t));
    });

    it('close() leaves a lock with keep to expire', async (t) => {
      const client = open(t);
      const { finish, result } = await begin(client, named(t), { ...LONG, keep: true });
      await client.close();
      finish();
      assert.deepEqual([await result, await count(servers, named(t))], ['ECLOSED', 1]);
    });

    it('keep reports a loss, and does not lengthen the lease', async (t) => {
      const client = open(t), name = named(t), options = { ...LONG, keep: true };
      await assert.rejects(client.using(name, options, () => servers[0].ask('DEL', name)), { code: 'ELOST' });
      await client.using(name, options, () => servers[0].ask('PEXPIRE', name, 50000));
      const left = await servers[0].ask('PTTL', name);
      assert.ok(left > 0 && left <= 50000, `${left} ms`);
    });

    it('a program cannot set the scope', async (t) => {
      await assert.rejects(open(t).acquire(named(t), { scope: 1 }), { code: 'EINVAL', message: /scope: no such option/ });
    });
  });
}
