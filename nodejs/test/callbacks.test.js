'use strict';
// Functions and values of the program: callbacks that throw, and arrays of another context.

const assert = require('node:assert/strict');
const { AsyncLocalStorage } = require('node:async_hooks');
const path = require('node:path');
const vm = require('node:vm');
const { before, describe, it } = require('node:test');
const { context } = require('./fake_timers.js');
const { clientOf, count, javascript, Redlock, startServers, until, urlsOf } =
  require('./support.js');

const folder = path.dirname(require.resolve(process.env.REDLOCK_PACKAGE ?? '../../build/nodejs'));

let servers;
let environment;
before(async () => {
  servers = await startServers(3);
  environment = { REDLOCK_NODES: urlsOf(servers).join() };
});

describe('a callback that throws', { concurrency: true }, () => {
  const throws = (word) => `() => { throw new Error('${word}'); }`;
  const places = {
    'on the signal': `
      const lock = await client.acquire(name, { ttl: 2500 });
      lock.signal.addEventListener('abort', ${throws('here')});`,
    'in onWaiting': `
      const lock = await client.acquire(name, { ttl: 2500 });
      client.acquire(name, { onWaiting: ${throws('here')} }).then((next) => next.release());`,
    'in onQuorum': `
      new Redlock({ onQuorum: ${throws('here')} });
      await (await client.acquire(name)).release();`,
    'in trace': `
      const traced = new Redlock({ trace: ${throws('here')} });
      await (await traced.acquire(name)).release();`,
    'in trace, in a thread': `
      const traced = new Redlock({ worker: true, trace: ${throws('here')} });
      await (await traced.acquire(name)).release();`,
  };
  for (const [i, [where, text]] of Object.entries(places).entries()) {
    const begin = `const name = 'throws ${i}'; const client = new Redlock();`;

    it(`${where} is an uncaught exception, and the locks are released`, async () => {
      const { status, stderr } = await javascript(`${begin}
        await client.acquire('held ' + name, { ttl: 60000 });
        ${text}`, [], environment).end();
      assert.equal(status, 1);
      assert.match(stderr, /Error: here/);
      await until(async () => await count(servers, `held throws ${i}`) === 0);
    });

    it(`${where} does the client no harm if the program survives it`, async () => {
      const { status, stdout, stderr } = await javascript(`${begin}
        const caught = new Promise((resolve) => {
          process.on('uncaughtException', ({ message }) => resolve(message));
        });
        const held = await client.acquire('held ' + name, { ttl: 6000, renew: true });
        ${text}
        console.log(await caught);
        await client.using(name, () => console.log(held.held));
        await held.release();`, [], environment).end();
      assert.deepEqual([status, stdout, stderr], [0, 'here\ntrue', '']);
    });
  }

  it('in credentials is the reason why there is no connection', async (t) => {
    for (const worker of [false, true]) {
      for (const credentials of [
        () => { throw new URIError('no vault'); },
        async () => { throw new URIError('no vault'); },
      ]) {
        const client = clientOf(t, servers, { credentials, worker });
        await assert.rejects(client.acquire('vault', { wait: 300 }), (error) =>
          error.code === 'ENOQUORUM' && error.servers.every((each) => /URIError$/.test(each.error)));
      }
    }
  });

  it('in using() releases the lock, and is what using() rejects with', async (t) => {
    const client = clientOf(t, servers);
    for (const reason of [new Error('its own'), undefined, null, 0]) {
      const error = await client.using('work', { ttl: 60000 }, () => { throw reason; })
        .then(() => 'nothing', (why) => why);
      assert.equal(error, reason);
      assert.equal(await client.peek('work'), undefined);
    }
  });
});

it('a callback runs in the context of the request that it belongs to', async (t) => {
  const request = new AsyncLocalStorage();
  const seen = { trace: new Set(), waiting: new Set(), abort: new Set() };
  const note = (where) => seen[where].add(request.getStore());
  const holder = clientOf(t, servers);
  for (const worker of [false, true]) {
    const client = request.run('first', () =>
      clientOf(t, servers, { worker, trace: () => note('trace') }));
    await request.run('first', () => client.using('context', () => {}));
    await holder.acquire('context', { ttl: 2500 });
    await request.run('second', async () => {
      const lock = await client.acquire('context', { ttl: 300, onWaiting: () => note('waiting') });
      lock.signal.addEventListener('abort', () => note('abort'));
    });
    await until(() => seen.abort.size > 0);
    assert.deepEqual([[...seen.waiting], [...seen.abort]], [['second'], ['second']]);
    seen.abort.clear();
  }
  // What it says of all of them does not belong to one that came later.
  assert.ok(!seen.trace.has('second'));
});

it('an error says where the program asked', async (t) => {
  async function inTheProgram(act) { await act(); }
  for (const worker of [false, true]) {
    const client = clientOf(t, servers, { worker });
    const lock = await client.acquire('where', { ttl: 60000 });
    const gone = await client.acquire('gone', { ttl: 60000 });
    await Promise.all(servers.map((server) => server.ask('DEL', 'gone')));
    const acts = [
      () => client.acquire('where', { wait: 0 }),
      () => client.using('where', { wait: 0 }, () => {}),
      () => client.adopt('where', { token: 'another' }), () => gone.extend(), () => gone.release(),
    ];
    for (const act of acts) {
      const error = await inTheProgram(act).then(() => 'nothing', (why) => why);
      assert.match(error.stack, /inTheProgram/, String(act));
    }
    await lock.release();
  }
});

describe('in another context', { concurrency: true }, () => {
  const run = (text, values) => vm.runInNewContext(text, values);

  it('names, tokens and options are made', async (t) => {
    for (const worker of [false, true]) {
      const client = clientOf(t, servers, { worker });
      const names = run(`['context 1', new Uint8Array([99, 50])]`);
      const lock = await client.acquire(names, run('({ ttl: 60000 })'));
      assert.equal(lock.name, 'context 1, c2');
      await until(async () => await count(servers, 'c2') === 3);
      await lock.release();
      const mine = await client.acquire('mine', run('({ token: new Uint8Array([97, 98]) })'));
      assert.equal(await servers[0].ask('GET', 'mine'), 'ab');
      await mine.release();
    }
  });

  it('a client is made, with a list of servers', async (t) => {
    const urls = run('urls.split()', { urls: urlsOf(servers).join() });
    const client = run('new Redlock(urls.flatMap((url) => url.split(",")), { ttl: 5000 })',
      { Redlock, urls });
    t.after(() => client.close());
    assert.equal(await client.using('made there', () => 5), 5);
  });

  it('the package is loaded, as Jest does it', async () => {
    const other = context().load(path.join(folder, 'index.js'));
    assert.notEqual(other.Redlock, Redlock);
    for (const worker of [false, true]) {
      const client = new other.Redlock(urlsOf(servers), { worker });
      const lock = await client.acquire(['loaded', new Uint8Array([99, 51])], { ttl: 60000 });
      const error = await client.acquire('loaded', { wait: 0 }).catch((why) => why);
      assert.ok(error instanceof other.RedlockError);
      assert.equal(error.code, 'EHELD');
      const { signal } = new AbortController();
      await client.using('signal', { signal }, (inner) => inner.throwIfAborted());
      await lock.release();
      await client.close();
    }
  });
});
