'use strict';
// Servers that are killed, hang, or are restarted: a minority of them costs nothing, and of a
// majority the program is notified in time.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { clientOf, count, queued, serversOf, sleep, together, until } = require('./support.js');

// A lock takes a few milliseconds; a delay is the timeout of a server that does not answer.
const NODE_TIMEOUT = 5000;

const five = (t) => serversOf(t, 5);

/** Locks are acquired, renewed and released, and no server is waited for. */
async function works(client, name) {
  const begin = performance.now();
  for (let turn = 0; turn < 10; turn++) {
    const lock = await client.acquire(name);
    await lock.extend();
    assert.ok(lock.held);
    assert.equal((await client.peek(name)).shared, false);
    await lock.release();
    assert.equal(lock.held, false);
  }
  const time = performance.now() - begin;
  assert.ok(time < NODE_TIMEOUT, `ten locks took ${time} ms`);
}

describe('an outage of', together, () => {
  describe('two of five servers', together, () => {
    it('that are killed and come back, and then two others', async (t) => {
      const servers = await five(t);
      const options = { ttl: 2500, maxTtl: 2500, nodeTimeout: NODE_TIMEOUT, reconnectMax: 200 };
      const client = clientOf(t, servers, options);
      const held = await client.acquire('held', { renew: true });
      await works(client, 'well');
      await Promise.all([servers[0].kill(), servers[1].kill()]);
      await works(client, 'killed');
      await Promise.all([servers[0].restart(), servers[1].restart()]);
      // A renewal writes it there again. And after maxTtl they vote.
      await until(async () => await count(servers, 'held') === 5);
      await sleep(3000);
      await Promise.all([servers[2].kill(), servers[3].kill()]);
      await works(client, 'others killed');
      await sleep(1000);
      assert.ok(held.held && !held.signal.aborted);
      await held.release();
    });

    it('that hang', async (t) => {
      const servers = await five(t);
      const client = clientOf(t, servers, { nodeTimeout: NODE_TIMEOUT });
      const held = await client.acquire('held', { ttl: 3000, renew: true });
      const frozen = [servers[1], servers[4]];
      for (const server of frozen) server.freeze();
      await works(client, 'hang');
      await works(clientOf(t, servers, { nodeTimeout: NODE_TIMEOUT }), 'hang from the beginning');
      await sleep(3000);
      assert.ok(held.held && !held.signal.aborted);
      for (const server of frozen) server.thaw();
      await held.release();
      // What was granted late is released, too.
      for (const name of ['held', 'hang'])
        await until(async () => await count(servers, name) === 0);
    });

    it('hold up no waiting client', async (t) => {
      const servers = await five(t);
      const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
      const lock = await one.acquire('waiting', { ttl: 30000 });
      const next = two.acquire('waiting');
      await queued(servers, 'waiting', 1);
      servers[0].freeze();
      await servers[1].kill();
      const begin = performance.now();
      await lock.release();
      assert.ok((await next).held);
      assert.ok(performance.now() - begin < 10000);
      servers[0].thaw();
    });
  });

  describe('three of five servers', together, () => {
    it('that hang: ENOQUORUM after wait, the signal before the end, and all goes on', async (t) => {
      const servers = await five(t);
      const client = clientOf(t, servers, { ttl: 3000 });
      const lock = await client.acquire('majority', { renew: true });
      const signaled = new Promise((resolve) => {
        lock.signal.addEventListener('abort', () => resolve(lock.validity));
      });
      await sleep(1500);
      assert.ok(lock.held && !lock.signal.aborted);
      for (const server of servers.slice(0, 3)) server.freeze();
      const reasons = [];
      const onWaiting = (why) => { reasons.push(why.code); };
      const begin = performance.now();
      const refused = client.acquire('refused', { wait: 2500, onWaiting }).catch((error) => error);
      assert.ok(await signaled > 0, 'the signal came after the end of the lease');
      assert.equal(lock.signal.reason.code, 'EATRISK');
      await until(() => !lock.held);
      const error = await refused;
      const time = performance.now() - begin;
      assert.deepEqual([error.code, error.lock], ['ENOQUORUM', 'refused']);
      assert.ok(time >= 2499 && time < 10000, `${time}`);
      assert.equal(error.servers.filter(({ vote }) => vote === 'granted').length, 2);
      assert.ok(reasons.length > 0 && reasons.every((code) => code === 'ENOQUORUM'), `${reasons}`);
      const waiting = client.acquire('after');
      await sleep(200);
      for (const server of servers.slice(0, 3)) server.thaw();
      const after = await waiting;
      assert.ok(after.held);
      await after.release();
      await (await client.acquire('majority')).release();
      for (const name of ['refused', 'majority', 'after']) {
        await until(async () => await count(servers, name) === 0);
      }
    });

    it('that are killed end a release, too', async (t) => {
      const servers = await five(t);
      const client = clientOf(t, servers);
      const lock = await client.acquire('release', { ttl: 30000 });
      await Promise.all(servers.slice(0, 3).map((server) => server.kill()));
      await assert.rejects(lock.extend(), { code: 'ENOQUORUM', lock: 'release' });
      assert.ok(lock.held);
      await assert.rejects(lock.release(), { code: 'ENOQUORUM', lock: 'release' });
      assert.equal(lock.held, false);
      await assert.rejects(client.peek('release'), { code: 'ENOQUORUM', lock: 'release' });
    });

    it('that were restarted do not vote until no forgotten lease can be left', async (t) => {
      const servers = await five(t);
      const [one, two] = [{}, {}].map(() => clientOf(t, servers, { ttl: 2000, maxTtl: 2000 }));
      const lock = await one.acquire('forgotten', { ttl: 2000 });
      await Promise.all(servers.slice(0, 3).map((server) => server.restart()));
      const next = await two.acquire('forgotten');
      assert.equal(lock.held, false);
      assert.ok(next.held);
    });
  });
});

describe('a busy program', () => {
  it('that connects is still notified of an outage', async (t) => {
    const servers = await five(t);
    for (const server of servers.slice(0, 3)) server.freeze();
    const client = clientOf(t, servers);
    await sleep(100);
    const refused = client.acquire('busy', { wait: 0 });
    await sleep(50);
    for (const end = performance.now() + 2500; performance.now() < end;);
    await assert.rejects(refused, { code: 'ENOQUORUM' });
    for (const server of servers.slice(0, 3)) server.thaw();
    assert.ok((await client.acquire('busy')).held);
  });
});
