'use strict';
// The properties of a RedlockError, and wrong arguments that only JavaScript can pass.

const assert = require('node:assert/strict');
const dns = require('node:dns');
const fs = require('node:fs');
const net = require('node:net');
const path = require('node:path');
const { before, describe, it } = require('node:test');
const { Redlock, RedlockError, Server, clientOf, startServers, together, until, urlsOf } =
  require('./support.js');

const root = path.join(__dirname, '../..');
let servers;
before(async () => { servers = await startServers(3); });

// Names of the C library, which a program in JavaScript does not know.
const FOREIGN =
  /\b(?!REDLOCK_(NODES|CONFIG)\b)\w+_\w+|\bresources?\b|(?<!got )\bundefined\b|\bis not a function\b/i;

const show = (value) => JSON.stringify(value)?.slice(0, 40) ?? String(value);
const whole = (name) => new RegExp(`\\b${name}\\b`);

/** Does it fail for a wrong argument, and name it by these @words? */
async function refuses(words, act) {
  let error;
  try {
    const lock = await act();
    await lock?.release?.();
  } catch (why) {
    error = why;
  }
  assert.ok(error, 'it was accepted');
  assert.ok(error instanceof RedlockError, `${error}`);
  assert.equal(error.code, 'EINVAL', error.message);
  assert.match(error.message, words);
  assert.doesNotMatch(error.message, FOREIGN);
  return error;
}

/** The same for each of these arguments. All faults are seen, not the first one alone. */
async function refusesAll(words, list, act) {
  const faults = [];
  for (const value of list) {
    await refuses(words, () => act(value)).catch((fault) => {
      faults.push(`${words}, ${show(value)}: ${fault.message.slice(0, 300)}`);
    });
  }
  return faults;
}

/** The same for values of options, by their names. */
async function refusesOptions(options, act) {
  const faults = [];
  for (const [name, values] of Object.entries(options)) {
    faults.push(...await refusesAll(whole(name), values, (value) => act({ [name]: value })));
  }
  return faults;
}

describe('codes', together, () => {
  it('are those of the C library, and the one of the signal', () => {
    const declared = fs.readFileSync(path.join(root, 'nodejs/index.d.ts'), 'utf8');
    const [, type] = /type RedlockErrorCode =([^;]*);/.exec(declared);
    const known = [...type.matchAll(/\| '(\w+)'/g)].map(([, name]) => name);
    const header = fs.readFileSync(path.join(root, 'include/redlock/errors.h'), 'utf8');
    const codes = [...header.matchAll(/\tX\((\w+), -\d+/g)].map(([, name]) => name);
    // No client is ever in a forked process, or used by two threads; random bytes are always there.
    const never = ['EFORKED', 'ETHREAD', 'EABANDONED', 'EENTROPY'];
    assert.deepEqual(codes.filter((name) => !never.includes(name) && !known.includes(name)), []);
    const sources =
      fs.readdirSync(path.join(root, 'nodejs')).filter((name) => name.endsWith('.js'));
    const text =
      sources.map((name) => fs.readFileSync(path.join(root, 'nodejs', name), 'utf8')).join();
    const said =
      [...text.matchAll(/(?:code: |RedlockError\()'(E[A-Z]+)'/g)].map(([, name]) => name);
    assert.deepEqual([...new Set(said)].filter((name) => !known.includes(name)), []);
  });

  it('EHELD and ETIMEDOUT say which servers', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    await one.acquire('held', { ttl: 30000 });
    for (const [wait, code] of [[0, 'EHELD'], [200, 'ETIMEDOUT']]) {
      let error;
      await until(async () => { // A server that is busy may say so too late.
        error = await two.acquire('held', { wait }).catch((why) => why);
        assert.ok(error instanceof RedlockError && error instanceof Error);
        return error.servers.filter(({ vote }) => vote === 'held').length >= 2;
      });
      assert.deepEqual([error.name, error.code, error.lock], ['RedlockError', code, 'held']);
      assert.match(error.message, /^lock 'held': .*held by another owner/);
      assert.deepEqual(
        error.servers.map(({ address }) => address), servers.map(({ address }) => address));
    }
  });

  it('EEXPIRED, ELOST and ECANCELED come with the name of the lock', async (t) => {
    const client = clientOf(t, servers);
    const lock = await client.acquire('ended', { ttl: 30000 });
    const extended = lock.extend();
    await Promise.all(
      [assert.rejects(extended, { code: 'ECANCELED', lock: 'ended' }), lock.release()]);
    for (const act of ['extend', 'release', 'leave'])
      await assert.rejects(lock[act](), { code: 'EEXPIRED', lock: 'ended' });
    const lost = await client.acquire('deleted', { ttl: 30000 });
    await Promise.all(servers.map((server) => server.ask('DEL', 'deleted')));
    const error = await lost.extend().catch((why) => why);
    assert.deepEqual([error.code, error.lock], ['ELOST', 'deleted']);
    assert.ok(error.servers.filter(({ vote }) => vote === 'missing').length >= 2, error.message);
  });

  it('EBUSY says that the lock does something else', async (t) => {
    const lock = await clientOf(t, servers).acquire('busy', { ttl: 30000 });
    const released = lock.release();
    for (const act of ['extend', 'leave']) {
      await assert.rejects(lock[act](),
        ({ code, lock: name }) => ['EBUSY', 'EEXPIRED'].includes(code) && name === 'busy');
    }
    await released;
  });

  it('ECLOSED comes with the name of the lock, and close() has one promise', async (t) => {
    const client = clientOf(t, servers);
    const lock = await client.acquire('closed', { ttl: 30000 });
    const closed = client.close();
    assert.equal(client.close(), closed);
    await closed;
    const acts = [
      () => client.acquire('closed'), () => client.peek('closed'), () => lock.extend(),
      () => lock.release()
    ];
    for (const act of acts)
      await assert.rejects(act(), { name: 'RedlockError', code: 'ECLOSED', lock: 'closed' });
    await assert.rejects(client.metrics(), { name: 'RedlockError', code: 'ECLOSED' });
  });

  it('ENOQUORUM says what is wrong with each server', async (t) => {
    const [gone, silent, secret, young, full] = await Promise.all([
      Server.start(),
      Server.start(),
      Server.start('requirepass secret'),
      Server.start(),
      Server.start(),
    ]);
    const client = clientOf(t, [gone, silent, secret, young, full]);
    t.after(() => [gone, silent, secret, young, full].map((server) => server.kill()));
    await young.ask('DEL', 'redlock:incarnation');
    const list = [gone, silent, secret, young, full];
    await client.acquire('first', { wait: 3000 }).catch(() => {}); // Now it is connected.
    await gone.kill();
    silent.freeze();
    await full.ask('CONFIG', 'SET', 'maxmemory', '1');
    let error;
    await until(async () => {
      error = await client.acquire('outage', { wait: 100 }).catch((why) => why);
      // A client that was itself held up does not blame a server for its silence yet.
      return error.servers[0].vote === 'unreachable' && error.servers[1].vote !== 'none' &&
        /memory/i.test(error.servers[4].error);
    });
    assert.deepEqual([error.code, error.lock], ['ENOQUORUM', 'outage']);
    const addresses = list.map(({ address }) => address);
    assert.deepEqual(error.servers.map(({ address }) => address), addresses);
    const [one, two, three, four, five] = error.servers;
    assert.equal(one.vote, 'unreachable');
    assert.match(one.error, /connection (refused|lost)/i);
    assert.ok(['timed out', 'unreachable'].includes(two.vote), two.vote);
    assert.match(three.error, /password|NOAUTH|auth/i);
    assert.equal(four.vote, 'withheld');
    assert.ok(four.remaining > 0 && four.remaining <= 70000, `${four.remaining}`);
    assert.equal(five.vote, 'error');
    for (const address of addresses) assert.ok(error.message.includes(address), error.message);
  });
});

describe('wrong arguments', () => {
  const none = [];

  it('options of a lock', async (t) => {
    const client = clientOf(t, servers);
    const acquire = (options) => client.acquire('wrong', options);
    assert.deepEqual(await refusesOptions({
      ttl: [null, -0.5, NaN, 0],
      wait: [-1, null, NaN],
      signal: [5, {}, null],
      renew: [1, null],
      maxHold: [-1, '5', 0],
      permits: [0, 1.5, null],
      token: [null, '', ['a'], new Uint16Array(3)],
      atRisk: ['5'],
      onWaiting: [null],
      quorumWait: ['5', 0],
      tll: [5],
      keyFormat: ['x%s'],
      worker: [true],
      tls: [{}],
    }, acquire), none);
    const { lock } = await refuses(/ttl/, () => acquire({ ttl: -1 }));
    assert.equal(lock, 'wrong');
  });

  it('adopt', async (t) => {
    const client = clientOf(t, servers);
    const wrong = [undefined, { token: 5 }, { token: null }, { token: '' }];
    const adopt = (options) => client.adopt('wrong', options);
    assert.deepEqual(await refusesAll(/\btoken\b/, wrong, adopt), none);
  });

  it('names', async (t) => {
    const client = clientOf(t, servers);
    const wrong =
      [5, null, undefined, {}, [5], ['a', 5], [['a']], new Uint16Array(3), new ArrayBuffer(3)];
    assert.deepEqual([
      ...await refusesAll(/\bnames?\b/, wrong, (name) => client.acquire(name, { wait: 0 })),
      ...await refusesAll(/\bname\b/, [...wrong, [], ['a', 'b']], (name) => client.peek(name)),
    ], none);
  });

  it('options of a client', async () => {
    assert.deepEqual(await refusesOptions({
      ttl: [null, -0.5],
      guard: [true],
      credentials: ['a', { user: 'a' }, null],
      credentialsFile: [5, [], [5]],
      tls: [5, 'x', null],
      tlsCaFile: [5],
      tlsCertFile: [5],
      tlsKeyFile: [5],
      clientName: [5],
      purpose: [5],
      nodeTimeout: ['5'],
      maxInFlight: ['5'],
      nodeMayChange: [null],
      waitInPauses: [1],
      onQuorum: [5, null],
      trace: [true],
      worker: ['yes', 5],
      tll: [5],
      wait: [5],
      signal: [AbortSignal.abort()],
      toString: [5],
    }, (options) => new Redlock(urlsOf(servers), options).close()), none);
  });

  it('servers', async (t) => {
    // Whatever is taken for a server here, nothing connects to it.
    for (const [module, name] of [[net, 'connect'], [dns, 'lookup']]) {
      t.mock.method(module, name, () => assert.fail('it was asked for'));
    }
    const [one] = urlsOf(servers);
    const wrong = ['', [5], 5, Buffer.from(one), [one, null]];
    const open = (list) => new Redlock(list).close();
    assert.deepEqual(await refusesAll(/\bURLs?\b|\bservers?\b/, wrong, open), none);
  });

  it('arguments of another type', async (t) => {
    const client = clientOf(t, servers);
    const open = (options) => new Redlock(urlsOf(servers), options).close();
    const work = (rest) => client.using('type', ...rest);
    assert.deepEqual([
      ...await refusesAll(/\boptions\b/, [5000, 'x'], (options) => client.acquire('type', options)),
      ...await refusesAll(/\boptions\b/, [5000, 'x'], (options) => work([options, () => {}])),
      ...await refusesAll(/\boptions\b/, [5000, 'x'], open),
      ...await refusesAll(/\bfunction\b/, [[], [{}], [{}, 5], [5]], work),
      ...await refusesAll(/\blabel\b/, [5, {}], (label) => client.metrics(label)),
    ], none);
  });
});
