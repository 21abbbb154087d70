'use strict';
// Locks of all kinds, and how waits for them end.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { RedlockError, clientOf, count, queued, sleep, startServers, together, until } =
  require('./support.js');

let servers;
before(async () => { servers = await startServers(3); });

const codeOf = (promise) =>
  promise.then(() => 'none', (error) => error instanceof RedlockError ? error.code : error);

/** Is there a key of this lock on any server? What is released goes away soon. */
const nothingLeft = (name) => until(async () => {
  const keys = await Promise.all(servers.map((server) => server.ask('KEYS', `${name}*`)));
  return keys.flat().filter((key) => !key.endsWith(':fence')).length === 0;
});

async function isFree(client, names, options) {
  const lock = await client.acquire(names, { wait: 0, ...options }).catch((error) => {
    assert.equal(error.code, 'EHELD');
  });
  await lock?.release();
  return lock !== undefined;
}

describe('a wait', together, () => {
  it('ends with the lock, as soon as another client releases it', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    const lock = await one.acquire('released', { ttl: 30000 });
    assert.ok(lock.held);
    assert.ok(lock.validity > 20000 && lock.validity <= 30000, `${lock.validity}`);
    await until(async () => await count(servers, 'released') === 3);
    const waiting = two.acquire('released');
    await sleep(300);
    const begin = performance.now();
    await lock.release();
    assert.deepEqual([lock.held, lock.validity, lock.token], [false, 0, undefined]);
    const next = await waiting;
    assert.ok(next.held);
    assert.ok(performance.now() - begin < 10000, 'it has waited for the end of the lease');
    await next.release();
    await nothingLeft('released');
  });

  it('of 0 is one attempt', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    await one.acquire('once', { ttl: 30000 });
    for (const client of [one, two])
      assert.equal(await codeOf(client.acquire('once', { wait: 0 })), 'EHELD');
    assert.ok(await isFree(two, 'free'));
  });

  it('ends when its time is over, and not before', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    const lock = await one.acquire('timed', { ttl: 30000 });
    const begin = performance.now();
    assert.equal(await codeOf(two.acquire('timed', { wait: 400 })), 'ETIMEDOUT');
    assert.ok(performance.now() - begin >= 399);
    await lock.release();
    await nothingLeft('timed');
  });

  it('ends when a lease ends by itself', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    const lock = await one.acquire('ends', { ttl: 700 });
    const next = await two.acquire('ends');
    assert.equal(lock.held, false);
    assert.ok(next.held);
  });

  it('in the queue ends with the lock, one client after the other', async (t) => {
    const clients = Array.from({ length: 4 }, () => clientOf(t, servers));
    const lock = await clients[0].acquire('queue', { ttl: 30000 });
    const order = [];
    const waits = [];
    for (const [i, client] of clients.entries()) {
      waits.push(client.using('queue', () => { order.push(i); }));
      await queued(servers, 'queue', i); // The first one waits behind its own lock.
    }
    await lock.release();
    await Promise.all(waits);
    assert.deepEqual(order.sort(), [0, 1, 2, 3]);
  });

  it('ends by closing the client', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    const lock = await one.acquire('closed', { ttl: 30000 });
    const waits = Array.from({ length: 20 }, () => codeOf(two.acquire('closed')));
    await sleep(100);
    await two.close();
    assert.deepEqual(new Set(await Promise.all(waits)), new Set(['ECLOSED']));
    await lock.release();
    await nothingLeft('closed');
  });

  it('says why it lasts, about once a second', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    await one.acquire('why', { ttl: 30000 });
    const reasons = [];
    const end = new AbortController();
    const onWaiting = (why) => { reasons.push(why); };
    const wait = two.acquire('why', { signal: end.signal, onWaiting });
    await until(() => reasons.length === 2);
    end.abort();
    await assert.rejects(wait);
    for (const why of reasons) {
      assert.ok(why instanceof RedlockError);
      assert.deepEqual([why.code, why.lock], ['EHELD', 'why']);
      const held = why.servers.filter(({ vote }) => vote === 'held');
      assert.ok(held.length >= 2, why.message);
      for (const { remaining } of held) assert.ok(remaining > 0 && remaining <= 30000);
    }
  });
});

describe('an abort signal', together, () => {
  it('ends a wait with its reason, and leaves nothing', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    const lock = await one.acquire('aborted', { ttl: 30000 });
    const end = new AbortController();
    const waits = ['aborted', ['aborted', 'other']].map(
      (names) => codeOf(two.acquire(names, { signal: end.signal })));
    await sleep(200);
    const reason = new Error('the user has gone');
    end.abort(reason);
    assert.deepEqual(await Promise.all(waits), [reason, reason]);
    await assert.rejects(
      two.acquire('aborted', { signal: AbortSignal.timeout(100) }), { name: 'TimeoutError' });
    assert.ok(lock.held);
    await lock.release();
    await nothingLeft('aborted');
  });

  it('that has fired asks no server', async (t) => {
    const client = clientOf(t, servers);
    const signal = AbortSignal.abort();
    await assert.rejects(client.acquire('before', { signal }), { name: 'AbortError' });
    await assert.rejects(
      client.using('before', { signal }, () => assert.fail('it ran')), { name: 'AbortError' });
    assert.equal(await count(servers, 'before'), 0);
  });

  it('that fires later does nothing', async (t) => {
    const client = clientOf(t, servers);
    const end = new AbortController();
    const lock = await client.acquire('after', { ttl: 30000, signal: end.signal });
    end.abort();
    await sleep(50);
    assert.ok(lock.held);
    assert.equal(lock.signal.aborted, false);
    await lock.extend();
  });

  it('leaves nothing at any moment', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    const ends = new Set();
    for (let turn = 0; turn < 150; turn++) {
      const end = new AbortController();
      const work = [one, two, one].map(
        (client) => codeOf(client.using('moment', { signal: end.signal }, () => sleep(1))));
      if (turn % 3 > 0) await sleep(Math.random() * 5);
      else for (let i = turn % 20; i > 0; i--) await null;
      end.abort();
      for (const how of await Promise.all(work)) ends.add(how.name ?? how);
    }
    assert.deepEqual([...ends].sort(), ['AbortError', 'none']);
    await nothingLeft('moment');
  });
});

describe('a lock', together, () => {
  it('has several names: all of them, or none', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    const lock = await one.acquire(['several 1', Buffer.from('several 2')], { ttl: 30000 });
    assert.equal(lock.name, 'several 1, several 2');
    assert.equal(await isFree(two, 'several 2'), false);
    assert.equal(await isFree(two, ['several 3', 'several 1']), false);
    assert.ok(await isFree(two, 'several 3'));
    await lock.release();
    assert.ok(await isFree(two, ['several 2', 'several 1']));
  });

  it('has any bytes for a name', async (t) => {
    const client = clientOf(t, servers);
    for (const name of ['é ☃', new Uint8Array([0, 255, 10]), 'x'.repeat(65536)]) {
      const lock = await client.acquire(name, { ttl: 30000 });
      assert.equal(await isFree(client, name), false);
      await lock.release();
    }
    const lock = await client.acquire('é ☃', { ttl: 30000 });
    await until(async () => await count(servers, 'é ☃') === 3);
    await lock.release();
  });

  it('is shared by readers', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    const readers = await Promise.all(
      [one, one, two].map((client) => client.acquire('read', { shared: true, ttl: 30000 })));
    assert.ok(readers.every(({ held }) => held));
    assert.equal(await isFree(two, 'read'), false);
    assert.deepEqual((await two.peek('read')).shared, true);
    const writer = one.acquire('read', { ttl: 30000 });
    await Promise.all(readers.map((reader) => reader.release()));
    assert.ok((await writer).held);
    assert.equal(await isFree(two, 'read', { shared: true }), false);
    assert.deepEqual((await two.peek('read')).shared, false);
  });

  it('is one of several permits', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    const options = { permits: 2, ttl: 30000 };
    const holders =
      await Promise.all([one, two].map((client) => client.acquire('permits', options)));
    assert.deepEqual(holders.map(({ permit }) => permit).sort(), [0, 1]);
    await assert.rejects(
      one.acquire('permits', { ...options, wait: 0 }), { code: 'EHELD', lock: 'permits' });
    await holders[0].extend();
    const next = two.acquire('permits', options);
    await holders[1].release();
    assert.equal(holders[1].permit, -1);
    assert.ok((await next).held);
    assert.equal((await one.acquire('no permit')).permit, -1);
  });

  it('has fencing tokens that grow', async (t) => {
    const clients = [clientOf(t, servers), clientOf(t, servers)];
    const tokens = [];
    const note = (_, lock) => { tokens.push(lock.fence); };
    const take = (client) => client.using('fence', { fence: true }, note);
    for (let turn = 0; turn < 10; turn++) await Promise.all([...clients, ...clients].map(take));
    assert.equal(tokens.length, 40);
    for (const [i, token] of tokens.entries())
      assert.ok(Number.isSafeInteger(token) && token > (tokens[i - 1] ?? 0));
    assert.equal((await clients[0].acquire('fence')).fence, 0);
  });

  it('is for one of many clients, and the others do not wait: unlessHeld', async (t) => {
    const options = { unlessHeld: true, ttl: 30000 };
    const clients = Array.from({ length: 5 }, () => clientOf(t, servers));
    const ends = clients.map((client) => codeOf(client.acquire('nightly', options)));
    assert.deepEqual(
      (await Promise.all(ends)).sort(), ['EHELD', 'EHELD', 'EHELD', 'EHELD', 'none']);
  });
});

describe('a lease', together, () => {
  it('ends after its TTL, and its signal fires before', async (t) => {
    const client = clientOf(t, servers);
    const lock = await client.acquire('not renewed', { ttl: 1500, atRisk: 1000 });
    assert.equal(lock.signal.aborted, false);
    const left = await new Promise((resolve) => {
      lock.signal.onabort = () => resolve(lock.validity);
    });
    assert.ok(left <= 1010, `${left}`);
    assert.equal(lock.signal.reason.code, 'EATRISK');
    await until(() => !lock.held);
    await assert.rejects(lock.extend(), { code: 'EEXPIRED', lock: 'not renewed' });
    await assert.rejects(lock.release(), { code: 'EEXPIRED', lock: 'not renewed' });
  });

  it('is not extended for another time than its TTL', async (t) => {
    const lock = await clientOf(t, servers).acquire('other time');
    await assert.rejects(lock.extend(30000), { code: 'EINVAL', lock: 'other time', message: /option ttl/ });
    assert.ok(lock.held);
  });

  it('lasts as long as it is extended, or renewed', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    const renewed = await one.acquire('renewed', { ttl: 1000, renew: true });
    const extended = await one.acquire('extended', { ttl: 3000 });
    for (let i = 0; i < 5; i++) {
      await sleep(700);
      await extended.extend();
      for (const lock of [renewed, extended])
        assert.ok(lock.held && !lock.signal.aborted, lock.name);
    }
    assert.equal(await isFree(two, 'renewed'), false);
    assert.equal(await isFree(two, 'extended'), false);
  });

  it('ends after maxHold, though it is renewed', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    const lock = await one.acquire('max hold', { ttl: 1000, renew: true, maxHold: 2500 });
    const begin = performance.now();
    await new Promise((resolve) => { lock.signal.onabort = resolve; });
    await until(() => !lock.held);
    assert.ok(performance.now() - begin > 1100);
    assert.ok((await two.acquire('max hold')).held);
  });

  it('is that of using() while its function runs', async (t) => {
    const client = clientOf(t, servers);
    const result = await client.using('work', { ttl: 1000 }, async (signal, lock) => {
      await sleep(1500);
      assert.equal(signal, lock.signal);
      assert.ok(lock.held && !signal.aborted);
      return 'done';
    });
    assert.equal(result, 'done');
    const trouble = new Error('of the work');
    await assert.rejects(client.using('work', () => { throw trouble; }), trouble);
    assert.ok(await isFree(client, 'work'));
    await client.using('work', (_, lock) => lock.release());
  });

  it('that is lost rejects using(), though its function has come to its end', async (t) => {
    const client = clientOf(t, servers);
    const work = client.using('lost', async (signal) => {
      await Promise.all(servers.map((server) => server.ask('DEL', 'lost')));
      await sleep(10);
      return signal;
    });
    await assert.rejects(work, { code: 'ELOST', lock: 'lost' });
  });
});
