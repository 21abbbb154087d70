'use strict';
// The ways to a server: host names, sockets, users and passwords, and the settings of the machine.

const assert = require('node:assert/strict');
const dns = require('node:dns');
const fs = require('node:fs');
const path = require('node:path');
const { before, describe, it } = require('node:test');
const {
  clientOf, count, javascript, place, serversOf, sleep, startServers, together, until, urlsOf,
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

describe('a server is found', together, () => {
  it('at localhost, and by valkey://', async (t) => {
    await works(t, servers.map(({ port }) => `redis://localhost:${port}`));
    await works(t, servers.map(({ port }) => `valkey://127.0.0.1:${port}/`));
    await works(t, urlsOf(servers).join(','));
  });

  it('by a socket of the machine, and in one of its databases', async (t) => {
    await works(t, servers.map((server) => `unix://${server.path}`));
    const urls =
      [...servers.slice(0, 2).map((server) => `unix://${server.path}?db=3`), `${servers[2].url}/3`];
    await clientOf(t, urls, { guard: 'off' }).acquire('in 3', { ttl: 30000 });
    assert.equal(await count(servers, 'in 3'), 0);
    for (const server of servers)
      assert.match(await server.ask('INFO', 'keyspace'), /db3:keys=[1-9]/);
    const missing = `${place}/nobody`;
    assert.match(await faultOf(t, [`unix://${missing}`]), /no such file/i);
  });

  it('in an old and a new list, which both have to agree', async (t) => {
    const [first, ...others] = urlsOf(servers);
    await works(t, [first, '|', ...others]);
    await works(t, `${first} | ${others.join()}`);
    const missing = `unix://${place}/nobody`;
    assert.match(await faultOf(t, [missing, '|', ...others]), /no such file/i);
    assert.match(await faultOf(t, `${missing} | ${others.join()}`), /no such file/i);
    assert.throws(() => clientOf(t, `${first} |`), { code: 'EINVAL', message: /on both sides of '\|'/ });
  });
});

describe('a user and a password', together, () => {
  const USER = 'user app on >pa:ss@/ ~* &* +@all';

  it('may stand in the URL', async (t) => {
    const list = await serversOf(t, 3, USER, 'requirepass first');
    const urls = (who) => list.map(({ address }) => `redis://${who}@${address}`);
    await works(t, urls('app:pa%3Ass%40%2F'));
    await works(t, urls(':first'));
    await works(t, urls('default:first'));
    assert.match(await faultOf(t, urls(':wrong')), /WRONGPASS|password/i);
    assert.match(await faultOf(t, urlsOf(list)), /NOAUTH|password/i);
  });

  it('may come from a function: at once or later', async (t) => {
    const list = await serversOf(t, 3, USER, 'requirepass first');
    const secret = { user: 'app', password: 'pa:ss@/' };
    const asked = new Set();
    await works(t, list, { credentials: (server) => { asked.add(server); return secret; } });
    assert.deepEqual([...asked].sort(), list.map(({ address }) => address).sort());
    await works(t, list, { credentials: async () => ({ password: 'first' }) });
    await works(t, list, { credentials: () => sleep(1000).then(() => secret) });
  });

  it('may come from a function that takes longer than a connection may', async (t) => {
    const list = await serversOf(t, 3, 'requirepass first');
    let asked = 0;
    const credentials = async () => {
      asked++;
      await sleep(1000);
      return { password: 'first' };
    };
    await works(t, list, { credentials, connectTimeout: 400 });
    assert.ok(asked < 30, `it was asked ${asked} times`);
  });

  it('may come from a function, which is asked for servers as their URLs name them', async (t) => {
    const list = await serversOf(t, 3, 'requirepass first');
    const asked = new Set();
    const credentials = (server) => { asked.add(server); return { password: 'first' }; };
    const named = list.map(({ port }, i) => `${i === 0 ? '127.0.0.1' : 'localhost'}:${port}`);
    await works(t, named.map((server) => `redis://${server}`), { credentials });
    assert.deepEqual([...asked].sort(), named.sort());
  });

  it('may be missing for a while, and the error says why', async (t) => {
    const list = await serversOf(t, 3, 'requirepass first');
    let known = async () => { throw new Error('the vault is closed'); };
    const credentials = (server) => known(server);
    const client = clientOf(t, list, { credentials, reconnectMax: 200 });
    const error = await until(async () => {
      const why = await client.acquire('vault', { wait: 0 }).catch((reason) => reason);
      return why.servers.every((server) => /credentials/.test(server.error)) && why;
    });
    assert.equal(error.code, 'ENOQUORUM');
    for (const wrong of [undefined, {}, 'first', { password: 5 }, { password: '' }]) {
      known = () => wrong;
      const fault = await faultOf(t, list, { credentials });
      assert.match(fault, /credentials|password/i);
      assert.doesNotMatch(fault, /undefined|not a function/);
    }
    known = () => ({ password: 'first' });
    assert.ok((await client.acquire('vault')).held);
  });

  /** The client logs in again, and needs the new password for it. */
  async function changes(t, list, client, change) {
    await (await client.acquire('change')).release();
    await Promise.all(list.map(async (server) => {
      await server.ask('CONFIG', 'SET', 'requirepass', 'second');
      // Its own connection ends, too.
      await server.ask('CLIENT', 'KILL', 'TYPE', 'normal').catch(() => {});
    }));
    const error = await until(
      () => client.acquire('change', { wait: 0 }).then((lock) => lock.release(), (why) => why));
    assert.equal(error.code, 'ENOQUORUM');
    assert.doesNotMatch(JSON.stringify(error) + error.message, /first/);
    change();
    assert.ok((await client.acquire('change')).held);
  }

  it('may change: those of a function', async (t) => {
    const list = await serversOf(t, 3, 'requirepass first');
    let password = 'first';
    const credentials = async () => ({ password });
    const client = clientOf(t, list, { credentials, reconnectMax: 200 });
    await changes(t, list, client, () => { password = 'second'; });
  });

  it('may change: those of a file, or of one for each server', async (t) => {
    await Promise.all([1, 3].map(async (many) => {
      const list = await serversOf(t, 3, 'requirepass first');
      const files = Array.from({ length: many }, (_, i) => `${place}/password${many}.${i}`);
      const write = (text) => {
        for (const file of files) {
          fs.writeFileSync(`${file}.new`, text);
          fs.renameSync(`${file}.new`, file);
        }
      };
      write('default\nfirst\n');
      const credentialsFile = many === 1 ? files[0] : files;
      const client = clientOf(t, list, { credentialsFile, reconnectMax: 200 });
      await changes(t, list, client, () => write('second\n'));
    }));
  });
});

describe('the settings of the machine', together, () => {
  const ACQUIRE = `const [name, options, servers] = words;
    const client = new Redlock(servers?.split(','), JSON.parse(options ?? '{}'));
    const lock = await client.acquire(name, { ttl: 30000 });
    console.log('held');
    await lock.leave();`;
  const play = async (environment, ...words) => {
    const { said, complained } = await javascript(ACQUIRE, words, environment).end();
    return said + complained;
  };
  const write = (name, ...lines) => {
    const file = path.join(place, name);
    fs.writeFileSync(file, `${lines.join('\n')}\n`);
    return file;
  };

  it('are in REDLOCK_NODES', async () => {
    await Promise.all([',', ' ', '\n'].map(async (space, i) => {
      const REDLOCK_NODES = urlsOf(servers).join(space);
      assert.equal(await play({ REDLOCK_NODES }, `nodes ${i}`), 'held');
      assert.ok(await count(servers, `nodes ${i}`) >= 2);
    }));
    assert.match(await play({}, 'no nodes'), /RedlockError: .*REDLOCK_NODES/);
  });

  it('are not those of another user, if the program has the rights of its own', { skip: process.getuid() !== 0 }, async () => {
    const text = `process.seteuid(65534); ${ACQUIRE}`;
    const { said, complained } = await javascript(text, ['rights'], { REDLOCK_NODES: urlsOf(servers).join() }).end();
    assert.match(said + complained, /RedlockError: .*REDLOCK_NODES/);
  });

  it('are in the file that REDLOCK_CONFIG names', async () => {
    const nodes = urlsOf(servers).join(', ');
    await Promise.all(servers.map((server) => server.vote('set:%s')));
    const REDLOCK_CONFIG = write('redlock.conf', `nodes = ${nodes}`, 'key-format = set:%s');
    assert.equal(await play({ REDLOCK_CONFIG }, 'file'), 'held');
    assert.ok(await count(servers, 'set:file') >= 2); // A program may end before it asks the third.
    const relative = path.relative(process.cwd(), REDLOCK_CONFIG);
    assert.equal(await play({ REDLOCK_CONFIG: relative }, 'relative'), 'held');
    assert.ok(await count(servers, 'set:relative') >= 2);
  });

  it('count less than what the program says', async () => {
    const nodes = urlsOf(servers).join(',');
    await Promise.all(servers.map((server) => server.vote('own:%s')));
    const REDLOCK_CONFIG = write('less.conf', `nodes = ${nodes}`, 'key-format = never:%s');
    assert.equal(await play({ REDLOCK_CONFIG }, 'option', '{"keyFormat":"own:%s"}'), 'held');
    assert.ok(await count(servers, 'own:option') >= 2);
    // With servers of its own, the file has no say.
    assert.equal(await play({ REDLOCK_CONFIG }, 'servers', '{}', nodes), 'held');
    assert.ok(await count(servers, 'servers') >= 2);
  });

  it('say what is wrong, and where', async () => {
    const nodes = `nodes = ${servers[0].url}`;
    const wrong = write('wrong.conf', nodes, 'key-fromat = %s');
    assert.match(await play({ REDLOCK_CONFIG: wrong }, 'a'), /wrong\.conf: line 2: .*key-format/);
    const missing = path.join(place, 'missing.conf');
    assert.match(await play({ REDLOCK_CONFIG: missing }, 'a'), /missing\.conf: No such file/i);
    const short = write('short.conf', nodes, 'max-ttl = 5s', 'ttl = 2s');
    assert.match(await play({ REDLOCK_CONFIG: short }, 'a'), /\bttl: 30000 .*(max-ttl|maxTtl)/);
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
