'use strict';
// Forms of arguments that only JavaScript has, and clients that only their own callbacks refer to.

const assert = require('node:assert/strict');
const { inspect } = require('node:util');
const { before, describe, it } = require('node:test');
const { Redlock, RedlockError, clientOf, count, javascript, startServers, urlsOf } =
  require('./support.js');

let servers;
before(async () => { servers = await startServers(1); });

for (const worker of [false, true]) describe(`with worker: ${worker}`, () => {
  it('options may be getters, methods and inherited', async (t) => {
    class Settings {
      #lines = [];
      worker = worker;
      get keyFormat() { return 'class:%s'; }
      get guard() { return 'off'; }
      get mismatch() { return 'ignore'; } // The other tests use these servers, too.
      trace(line) { this.#lines.push(line); }
      countLines() { return this.#lines.length; }
    }
    const settings = new Settings();
    const client = new Redlock(new URL(servers[0].url), settings);
    t.after(() => client.close());
    const lock = await client.acquire('getter', Object.create({ fence: true }));
    assert.equal(await count(servers, 'class:getter'), 1);
    assert.ok(lock.fence > 0);
    await lock.release();
    assert.ok(settings.countLines() > 0);
  });

  it('objects that are no options are refused, and not shown', async (t) => {
    const client = clientOf(t, servers, { worker });
    const url = 'redis://:hunter2@127.0.0.1:1';
    const isRefusal = (error) => error.code === 'EINVAL' && !inspect(error).includes('hunter2');
    const wrong = [
      new Set([url]), new Map([['ttl', url]]), Promise.resolve(url), { sendCommand() {}, url },
      new AbortController().signal, [[url]], { [url]: true }, { ttl: [() => 'hunter2'] },
      { tls: { passphrase: ['hunter2'] } }, { credentialsFile: url },
      { tlsKeyFile: '-----BEGIN PRIVATE KEY-----\nhunter2' },
    ];
    for (const value of wrong) {
      assert.throws(() => new Redlock(value), isRefusal);
      assert.throws(() => new Redlock([value], { worker }), isRefusal);
      assert.throws(() => new Redlock(urlsOf(servers), value), isRefusal);
      await assert.rejects(client.acquire('wrong', value), isRefusal);
      await assert.rejects(client.setNodes(value), isRefusal);
    }
  });

  it('a dropped client is closed although its callbacks refer to it', async () => {
    const { status, stderr } = await javascript(`
      require('node:v8').setFlagsFromString('--expose-gc');
      const collect = require('node:vm').runInNewContext('gc');
      const request = new (require('node:async_hooks').AsyncLocalStorage)();
      const listeners = process.listenerCount('exit');
      const lock = await request.run({}, () => {
        const use = () => client;
        const client = request.getStore().client =
          new Redlock(args, { worker: ${worker}, onQuorum: use, trace: use });
        return client.acquire('dropped', { ttl: 60000 });
      });
      const turn = () => new Promise((resolve) => { setTimeout(resolve, 20); }).then(() => collect());
      for (let i = 0; i < 5; i++) await turn();
      await lock.extend();
      await lock.release();
      request.disable();
      for (let i = 0; process.listenerCount('exit') > listeners; i++) {
        if (i > 1000) throw new Error('the client is still open');
        await turn();
      }`, urlsOf(servers)).end();
    assert.deepEqual([status, stderr], [0, '']);
  });
});

it('a path that looks like the words of the C library is quoted as it is', () => {
  for (const file of ['/no such node here/max_ttl_ms', 'a node or max_ttl_ms']) {
    for (const option of ['credentialsFile', 'tlsCaFile']) {
      assert.throws(() => new Redlock('rediss://127.0.0.1:1', { [option]: file }),
        ({ message }) => message.startsWith(`${option}: `) && message.includes(file));
    }
  }
});

it('a program can create a RedlockError like any Error', () => {
  const error = new RedlockError('text', { cause: 5 });
  assert.deepEqual([error.message, error.cause, error.servers], ['text', 5, []]);
});

describe('Sentinel and Cluster', () => {
  it('the options of other clients get the URL to use', () => {
    assert.throws(() => new Redlock({ sentinels: [], name: 'main' }), /redis\+sentinel:/);
    assert.throws(() => new Redlock({ rootNodes: [] }), /redis\+cluster:/);
  });

  it('a URL is accepted whole, but not split at its commas', async () => {
    const url = 'redis+cluster://127.0.0.1:1,127.0.0.1:2';
    for (const whole of [url, [url]]) await new Redlock(whole).close();
    assert.throws(() => new Redlock(url.split(',')), { code: 'EINVAL' });
  });
});
