'use strict';
// Locks that pass from program to program, in JavaScript, Python and shell; and what is left when
// a program ends.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const {
  clientOf, count, javascript, python, queued, redlock, startServers, together, until, urlsOf,
} = require('./support.js');

let servers;
let environment;
before(async () => {
  servers = await startServers(3);
  environment = { REDLOCK_NODES: urlsOf(servers).join() };
});

/** What the program writes, if it ends with 0. */
async function play(start, text, ...words) {
  const { status, said, complained } = await start(text, words, environment).end();
  assert.deepEqual([status, complained], [0, '']);
  return said;
}
const tool = (...words) => redlock(words, environment).end();

describe('a lease goes on', together, () => {
  it('in another program that adopts it', async (t) => {
    const client = clientOf(t, servers);
    const lock = await client.acquire('passed', { ttl: 30000 });
    const { token } = lock;
    await until(async () => await count(servers, 'passed') === 3); // The holder alone sets a key that is missing.
    await lock.leave();
    assert.deepEqual([lock.held, lock.token, lock.signal.aborted], [false, undefined, false]);
    await assert.rejects(lock.release(), { code: 'EEXPIRED' });
    const said = await play(javascript, `
      const client = new Redlock();
      const lock = await client.adopt('passed', { token: words[0], ttl: 30000 });
      console.log(lock.held, lock.token === words[0], lock.validity > 10000);
      await lock.leave();
      await client.close();`, token);
    assert.equal(said, 'true true true');
    await until(async () => await count(servers, 'passed') === 3);
    const again = await client.adopt('passed', { token, ttl: 30000, renew: true });
    await again.release();
    assert.equal(await client.peek('passed'), undefined);
  });

  it('with a token of its own', async (t) => {
    const [one, two] = [clientOf(t, servers), clientOf(t, servers)];
    for (const token of ['é', 'x'.repeat(64), new Uint8Array([1, 2, 255])]) {
      const lock = await one.acquire('own', { token, ttl: 30000 });
      if (typeof token === 'string') assert.equal(lock.token, token);
      await assert.rejects(two.adopt('own', { token: 'another' }), { code: 'ELOST', lock: 'own' });
      await lock.leave();
      const next = await two.adopt('own', { token });
      await next.release();
      assert.equal(await count(servers, 'own'), 0);
    }
    await assert.rejects(two.adopt('own', { token: 'gone' }), { code: 'ELOST', lock: 'own' });
  });

  it('but not that of readers and permits', async (t) => {
    const client = clientOf(t, servers);
    for (const options of [{ shared: true }, { permits: 1 }]) {
      const lock = await client.acquire('not left', { ttl: 30000, ...options });
      await assert.rejects(lock.leave(), { code: 'EUNSUPPORTED', lock: 'not left' });
      assert.ok(lock.held);
      await lock.release();
    }
  });

  it('between JavaScript and shell', async (t) => {
    const client = clientOf(t, servers);
    const locked = await tool('lock', '--ttl', '30s', 'shell');
    assert.equal(locked.status, 0);
    await assert.rejects(client.acquire('shell', { wait: 0 }), { code: 'EHELD' });
    const lock = await client.adopt('shell', { token: locked.said, ttl: 30000 });
    assert.ok(lock.held);
    assert.equal((await tool('lock', '-n', 'shell')).status, 75);
    await lock.leave();
    assert.equal((await tool('unlock', 'shell', locked.said)).status, 0);
    const mine = await client.acquire('shell', { ttl: 30000 });
    const { token } = mine;
    await mine.leave();
    assert.equal((await tool('extend', 'shell', token)).status, 0);
    assert.equal((await tool('unlock', 'shell', token)).status, 0);
  });

  it('between JavaScript and Python', async (t) => {
    const client = clientOf(t, servers);
    const token = await play(python, `
import redlock
lock = redlock.Client().lock("python", ttl=30)
lock.acquire()
print(lock.token.decode())
lock.leave()`);
    const lock = await client.adopt('python', { token, ttl: 30000 });
    await lock.leave();
    assert.equal(await play(python, `
import redlock, sys
lock = redlock.Client().lock("python", token=sys.argv[1])
lock.extend()
print(lock.held)
lock.release()`, token), 'True');
    assert.equal(await client.peek('python'), undefined);
  });
});

describe('programs in three languages', () => {
  it('exclude each other, and take turns', async (t) => {
    const client = clientOf(t, servers);
    const lock = await client.acquire('languages', { ttl: 30000 });
    const work = [
      javascript(
        `await new Redlock().using('languages', () => console.log('has it'));`, [], environment),
      python('import redlock\nwith redlock.Client().lock("languages"): print("has it")', [],
        environment),
      redlock(['run', 'languages', 'echo', 'has it'], environment),
    ];
    await queued(servers, 'languages', 3);
    assert.deepEqual(work.map(({ said }) => said), ['', '', '']);
    await lock.release();
    for (const program of work)
      assert.deepEqual(await program.end(), { status: 0, said: 'has it', complained: '' });
  });
});

describe('a program', together, () => {
  const client = 'const client = new Redlock();\n';

  it('that ends releases its locks', async () => {
    const ends = {
      'process.exit(3);': 3,
      'throw new Error("its own");': 1,
      'await client.close();': 0,
      'lock.release();': 0, // The program does not await the release.
    };
    await Promise.all(Object.entries(ends).map(async ([end, status], i) => {
      const text = `${client}const options = { ttl: 60000, renew: true };
        const lock = await client.acquire('end ${i}', options); ${end}`;
      assert.equal((await javascript(text, [], environment).end()).status, status, end);
      await until(async () => await count(servers, `end ${i}`) === 0);
    }));
  });

  it('runs on while it holds a lock or waits for one, and not for a client alone', async (t) => {
    assert.equal(
      await play(javascript, `${client}await client.peek('idle'); console.log('asked');`), 'asked');
    const lock = await clientOf(t, servers).acquire('alive', { ttl: 30000 });
    const program = javascript(`${client}const lock = await client.acquire('alive', { ttl: 700 });
      console.log('has it'); lock.signal.onabort = () => console.log('signal');`, [], environment);
    await queued(servers, 'alive', 1);
    await lock.release();
    assert.deepEqual(await program.end(), { status: 0, said: 'has it\nsignal', complained: '' });
  });
});
