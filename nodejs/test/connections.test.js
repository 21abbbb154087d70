'use strict';
// What only Node.js has on the way to a server: promises for passwords, seteuid(), dns.lookup().

const assert = require('node:assert/strict');
const dns = require('node:dns');
const { before, describe, it } = require('node:test');
const {
  clientOf, javascript, serversOf, sleep, startServers, together, until, urlsOf,
} = require('./support.js');

let servers;
before(async () => { servers = await startServers(3); });

async function works(t, urls, options) {
  const client = clientOf(t, urls, options);
  const lock = await client.acquire('connected', { ttl: 30000 });
  assert.ok(lock.held);
  await lock.release();
  return client;
}

/** What the client reports of the first server, once that server has given a reason. */
async function faultOf(t, urls, options) {
  const client = clientOf(t, urls, options);
  return until(async () => {
    const error = await client.acquire('refused', { wait: 0 }).catch((why) => why);
    return error.code === 'ENOQUORUM' && error.servers[0].error;
  });
}

describe('the function for credentials', together, () => {
  it('may return a promise, even one that takes longer than a connection may', async (t) => {
    const list = await serversOf(t, 3, 'requirepass first');
    await works(t, list, { credentials: async () => ({ password: 'first' }) });
    let asked = 0;
    const credentials = async () => {
      asked++;
      await sleep(1000);
      return { password: 'first' };
    };
    await works(t, list, { credentials, connectTimeout: 400 });
    assert.ok(asked < 30, `it was asked ${asked} times`);
  });

  it('is blamed if it rejects, or returns something else', async (t) => {
    const list = await serversOf(t, 3, 'requirepass first');
    const rejects = async () => { throw new Error('the vault is closed'); };
    const wrong = [undefined, {}, 'first', { password: 5 }].map((answer) => () => answer);
    for (const credentials of [rejects, ...wrong]) {
      const fault = await faultOf(t, list, { credentials });
      assert.match(fault, /credentials|password/i);
      assert.doesNotMatch(fault, /undefined|not a function/);
    }
  });
});

describe('the settings of the machine', { skip: process.getuid() !== 0 }, () => {
  it('are not those of another user, if the program has the rights of its own', async () => {
    const text = 'process.seteuid(65534); new Redlock();';
    const { stderr } = await javascript(text, [], { REDLOCK_NODES: urlsOf(servers).join() }).end();
    assert.match(stderr, /RedlockError: .*REDLOCK_NODES/);
  });
});

describe('a name', () => {
  // Names are looked up here, and nowhere else.
  const known = { 'one.example': ['127.0.0.1'], 'two.example': ['127.0.0.2', '127.0.0.1'] };
  const here = { worker: false, reconnectMax: 200 };
  function lookup(name, options, found) {
    const list = known[name]?.map((address) => ({ address, family: 4 }));
    const missing = new Error(`getaddrinfo ENOTFOUND ${name}`);
    Object.assign(missing, { code: 'ENOTFOUND', errno: -3008 });
    setImmediate(() => (list ? found(null, list) : found(missing)));
  }
  const urls = (host) => servers.map(({ port }) => `redis://${host}:${port}`);

  it('is looked up, and may have several addresses', async (t) => {
    t.mock.method(dns, 'lookup', lookup);
    await works(t, urls('one.example'), here);
    await works(t, urls('two.example'), here);
  });

  it('that does not exist is told, and may exist later', async (t) => {
    t.mock.method(dns, 'lookup', lookup);
    const client = clientOf(t, urls('later.example'), here);
    const fault = await faultOf(t, urls('later.example'), here);
    assert.match(fault, /later\.example|name|not found|unknown/i);
    known['later.example'] = ['127.0.0.1'];
    assert.ok((await client.acquire('later')).held);
  });
});
