'use strict';
// Errors say which lock, what is wrong, and what each server answered; in the words of index.d.ts.

const assert = require('node:assert/strict');
const dns = require('node:dns');
const fs = require('node:fs');
const net = require('node:net');
const path = require('node:path');
const { before, describe, it } = require('node:test');
const { Redlock, RedlockError, Server, clientOf, count, startServers, together, until, urlsOf } =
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
    const header = fs.readFileSync(path.join(root, 'include/redlock/redlock.h'), 'utf8');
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

  it('EEXPIRED, ELOST and ECANCELED tell how a lease has ended', async (t) => {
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
    await until(() => lost.signal.aborted);
    await assert.rejects(lost.release(), { code: 'ELOST' });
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

  it('ECLOSED says that the client is closed', async (t) => {
    const client = clientOf(t, servers);
    const lock = await client.acquire('closed', { ttl: 30000 });
    const closed = client.close();
    assert.equal(client.close(), closed);
    await closed;
    assert.deepEqual(
      [lock.held, lock.signal.aborted, lock.signal.reason.code], [false, true, 'ECLOSED']);
    assert.equal(await count(servers, 'closed'), 0);
    const acts = [
      () => client.acquire('closed'), () => client.peek('closed'), () => lock.extend(),
      () => lock.release()
    ];
    for (const act of acts)
      await assert.rejects(act(), { name: 'RedlockError', code: 'ECLOSED', lock: 'closed' });
    await assert.rejects(client.metrics(), { name: 'RedlockError', code: 'ECLOSED' });
  });

  it('EUNSUPPORTED names what cannot be had together', async (t) => {
    const client = clientOf(t, servers, { nodeMayChange: true });
    for (const [name, options] of [['shared', { shared: true }], ['token', { token: 'a' }]]) {
      const error = await client.acquire('change', options).catch((why) => why);
      assert.deepEqual([error.code, error.lock], ['EUNSUPPORTED', 'change']);
      assert.match(error.message, whole(name));
      assert.match(error.message, /\bnodeMayChange\b/);
    }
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
      return error.servers[0].vote === 'unreachable' && /memory/i.test(error.servers[4].error);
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
      ttl: [-1, '5', null, -0.5, NaN, 0, 1, 100000],
      wait: [-1, '5', null, NaN],
      signal: [5, {}, null],
      renew: ['yes', 1, null],
      maxHold: [-1, '5', 0],
      fence: [5],
      shared: [5],
      permits: [-1, 0, 1.5, 2 ** 33, 10000000, '2', null],
      token: [5, null, '', 'x'.repeat(65), ['a'], 'redlock:shared', new Uint16Array(3)],
      unlessHeld: [5],
      atRisk: [-1, '5'],
      onWaiting: [5, null],
      quorumWait: [-1, '5', 0],
      tll: [5],
      keyFormat: ['x%s'],
      worker: [true],
      tls: [{}],
    }, acquire), none);
    const { lock } = await refuses(/ttl/, () => acquire({ ttl: -1 }));
    assert.equal(lock, 'wrong');
  });

  it('options that do not go together', async (t) => {
    const client = clientOf(t, servers);
    const acquire = (options) => client.acquire('pair', options);
    assert.deepEqual([
      ...await refusesAll(/shared.*fence/, [{ shared: true, fence: true }], acquire),
      ...await refusesAll(/permits.*token/, [{ permits: 2, token: 'a' }], acquire),
      ...await refusesAll(/permits.+shared\b/, [{ permits: 2, shared: true }], acquire),
      ...await refusesAll(/permits.*unlessHeld/, [{ permits: 2, unlessHeld: true }], acquire),
    ], none);
    const single = { fence: [true], shared: [true], permits: [2] };
    assert.deepEqual(await refusesOptions(single, (one) => client.acquire(['a', 'b'], one)), none);
  });

  it('adopt', async (t) => {
    const client = clientOf(t, servers);
    const wrong = [
      undefined, {}, { token: 5 }, { token: null }, { token: '' }, { token: 'a', permits: 1 },
      { token: 'a', shared: true },
    ];
    const adopt = (options) => client.adopt('wrong', options);
    assert.deepEqual(await refusesAll(/\btoken\b/, wrong, adopt), none);
    assert.deepEqual(await refusesAll(/\bttl\b/, [{ token: 'a', ttl: -1 }], adopt), none);
  });

  it('names', async (t) => {
    const client = clientOf(t, servers);
    const long = 'x'.repeat(70000);
    const never = ['', 5, null, undefined, {}, [], [''], [5], ['a', 5], [['a']], long,
      new Uint16Array(3), new ArrayBuffer(3)];
    const many = Array.from({ length: 17 }, (_, i) => `part ${i}`);
    const wrong = [...never, ['a', 'a'], many, 'a:fence', 'a:readers'];
    assert.deepEqual([
      ...await refusesAll(/\bnames?\b/, wrong, (name) => client.acquire(name, { wait: 0 })),
      ...await refusesAll(/\bname\b/, [...never, ['a', 'b']], (name) => client.peek(name)),
    ], none);
    const { message } = await client.acquire(long).catch((error) => error);
    assert.ok(message.length < 2000, 'nobody can read it');
  });

  it('options of a client', async () => {
    assert.deepEqual(await refusesOptions({
      ttl: [-1, '5', null, -0.5, 0, 1, 100000],
      maxTtl: [0, -1, 90000000],
      guard: ['yes', true, 'new'],
      keyFormat: ['no name', 5, '%s %s', '', `%s${'x'.repeat(2000)}`],
      credentials: ['a', { user: 'a' }, null],
      credentialsFile: ['/does/not/exist', 5, [], [5], '', ['/dev/null', '/dev/null']],
      tls: [5, 'x', null],
      tlsCaFile: [5],
      tlsCertFile: [5, '/no/key'],
      tlsKeyFile: [5, '/no/certificate'],
      clientName: [5, 'with space', ''],
      purpose: [5],
      nodeTimeout: [-1, '5'],
      connectTimeout: [-1, 0, '5'],
      retryMin: [0, 300, '5'],
      retryMax: [0, 1],
      reconnectMin: [0, 6000],
      reconnectMax: [0, 1],
      driftPpm: [-1, 2 ** 32, 600000],
      minValidityPercent: [100, -1],
      maxInFlight: [0, '5'],
      handMax: [-1, '5'],
      nodeMayChange: ['yes', null],
      waitInPauses: [1],
      refuseUnseenFailovers: [1],
      mismatch: ['look', '', true],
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
    const [one, two] = urlsOf(servers);
    const other = (from, to) => [one.replace(from, to)];
    const wrong = [
      [], '', [''], [5], 5, Buffer.from(one), Array(33).fill(one), [one, one],
      other('redis:', 'http:'), [`${one} b`], other('redis://', ''), other(/\d+$/, '0'),
      other(/\d+$/, '70000'), other('//', '//user@'), [`${one}/name`], [`${one}?a=1`],
      ['unix://relative'], [one, null], `${one},${two.replace('redis://', '')}`,
    ];
    const open = (list) => new Redlock(list).close();
    assert.deepEqual(await refusesAll(/\bURLs?\b|\bservers?\b/, wrong, open), none);
    const { message } = await refuses(/REDLOCK_NODES=URL/, () => open());
    assert.match(message, /nodes = URL/);
    await refuses(/^(?!.*secret)/, () => open([one.replace('//', '//:secret@'), 'x']));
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
