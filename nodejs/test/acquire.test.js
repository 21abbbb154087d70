'use strict';
// What only JavaScript has of a lock: abort signals, and the shapes of values. The rest is in
// test/conformance.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { RedlockError, clientOf, count, sleep, startServers, together, until } =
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

describe('an abort signal', together, () => {
  it('ends waits with its own reason', async (t) => {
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

  it('leaves nothing, in whichever microtask it fires', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    for (let turn = 0; turn < 20; turn++) {
      const end = new AbortController();
      const work = [one, two, one].map(
        (client) => codeOf(client.using('moment', { signal: end.signal }, () => {})));
      for (let i = turn; i > 0; i--) await null;
      end.abort();
      for (const how of await Promise.all(work)) assert.match(how.name ?? how, /^(AbortError|none)$/);
    }
    await nothingLeft('moment');
  });
});

describe('a lock', together, () => {
  it('shows names that are texts and buffers', async (t) => {
    const lock = await clientOf(t, servers).acquire(['several 1', Buffer.from('several 2')]);
    assert.equal(lock.name, 'several 1, several 2');
  });

  it('gives onWaiting an error with the answers of the servers', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    await one.acquire('why', { ttl: 30000 });
    const end = new AbortController();
    // Until the client has subscribed, it may send SET, whose reply has no TTL.
    const lacksTtl = ({ vote, remaining }) => vote === 'held' && remaining === undefined;
    const onWaiting = (why) => {
      if (why.code === 'EHELD' && !why.servers.some(lacksTtl)) end.abort(why);
    };
    const why = await two.acquire('why', { signal: end.signal, onWaiting }).catch((error) => error);
    assert.ok(why instanceof RedlockError);
    assert.equal(why.lock, 'why');
    const held = why.servers.filter(({ vote }) => vote === 'held');
    // A client polls until it has subscribed, and stops asking when the first server refuses.
    assert.ok(held.length >= 1, why.message);
    assert.equal(why.servers.length, servers.length);
    for (const { remaining } of held) assert.ok(remaining > 0 && remaining <= 30000);
  });

  it('is not extended for another time than its TTL', async (t) => {
    const lock = await clientOf(t, servers).acquire('other time');
    await assert.rejects(lock.extend(30000), { code: 'EINVAL', lock: 'other time', message: /lock's ttl/ });
    assert.ok(lock.held);
  });

  it('lends its signal to the function of using(), whose result comes back', async (t) => {
    const [signal, lock] = await clientOf(t, servers).using('work', (...given) => given);
    assert.ok(signal instanceof AbortSignal);
    assert.equal(signal, lock.signal);
  });
});
