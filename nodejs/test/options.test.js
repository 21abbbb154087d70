'use strict';
// Each option has its effect. Those about passwords and TLS are in connections.test.js, and most of
// a lock's in acquire.test.js.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const net = require('node:net');
const path = require('node:path');
const { before, describe, it } = require('node:test');
const { clientOf, count, queued, serversOf, sleep, startServers, together, until } =
  require('./support.js');

const root = path.join(__dirname, '../..');
let servers;
before(async () => { servers = await startServers(3); });

/** As if they had never been used. */
const forget = (list) =>
  Promise.all(list.map((server) => server.ask('DEL', 'redlock:incarnation')));
const outcomeOf = (promise) =>
  promise.then((lock) => lock.release().then(() => 'acquired'), ({ code }) => code);
/** The clock is read first, so a pause of this process can only make the result longer. */
const timeOf = async (operation) => {
  const begin = performance.now();
  await operation().catch(() => {});
  return performance.now() - begin;
};
/** The sum of this number over all of its labels. */
const metric = async (client, name) =>
  (await client.metrics())
    .split('\n')
    .filter((line) => line.startsWith(name))
    .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);

describe('all options', () => {
  const declared = fs.readFileSync(path.join(root, 'nodejs/index.d.ts'), 'utf8');
  const optionsOf = (name) => {
    const [, text] = new RegExp(`interface ${name} {\\n([^]*?)\\n}`).exec(declared);
    return [...text.matchAll(/^ {2}(\w+)\?:/gm)].map(([, option]) => option);
  };

  it('of the C library can be given', () => {
    const other = {
      size: 'of the struct',
      reserved: 'fills the struct',
      allocator: 'the memory is that of the machine',
      data: 'functions have their own',
      error: 'they throw',
      auto_renew: 'renew',
      on_at_risk: 'signal',
      on_lost: 'signal',
      per_thread: 'JavaScript has no threads that share a lock',
      ttl_in_token: 'a process that adopts a lock says ttl',
    };
    const known = [...optionsOf('ClientOptions'), ...optionsOf('LockOptions')];
    const missing = [];
    for (const [file, struct] of [['redlock', 'options'], ['redlock', 'lock_options'],
           ['semaphore', 'semaphore_options']]) {
      const header = fs.readFileSync(path.join(root, `include/redlock/${file}.h`), 'utf8');
      const [, text] = new RegExp(`struct redlock_${struct} {\\n([^]*?)\\n};`).exec(header);
      const members =
        [...text.replace(/\/\*[^]*?\*\//g, '').matchAll(/(\w+);/g)].map(([, name]) => name);
      assert.ok(members.length > 8, `${members}`);
      for (const member of members) {
        const name =
          member.replace(/_ms$/, '').replace(/_(.)/g, (_, letter) => letter.toUpperCase());
        if (!known.includes(name) && !other[member] && !/_(data|len)$/.test(member))
          missing.push(member);
      }
    }
    assert.deepEqual(missing, []);
  });

  it('have a test', () => {
    const files = fs.readdirSync(__dirname).filter(
      (name) => name.endsWith('.test.js') && !name.startsWith('errors'));
    const text =
      files.map((name) => fs.readFileSync(path.join(__dirname, name), 'utf8')).join('\n');
    const used = (name) => new RegExp(`[{,\\n] *${name}(:| [,}]|,)`).test(text);
    const all = [...optionsOf('ClientOptions'), ...optionsOf('LockOptions')];
    assert.ok(all.length > 30);
    assert.deepEqual(all.filter((name) => !used(name)), []);
  });
});

describe('an option of a client', together, () => {
  it('ttl, and that of a lock', async (t) => {
    const client = clientOf(t, servers, { ttl: 20000 });
    for (const [options, ttl] of [[{}, 20000], [{ ttl: 40000 }, 40000]]) {
      const lock = await client.acquire('ttl', options);
      await until(async () => await count(servers, 'ttl') === 3); // Two have been enough.
      const left = await servers[0].ask('PTTL', 'ttl');
      assert.ok(
        left > ttl - 10000 && left <= ttl && lock.validity > ttl - 10000 && lock.validity < ttl,
        `${left}`);
      await lock.release();
    }
  });

  it('maxTtl and guard', async (t) => {
    const young = await serversOf(t, 3);
    const outcome = async (options) => {
      await forget(young);
      return outcomeOf(clientOf(t, young, options).acquire('young', { wait: 0 }));
    };
    assert.equal(await outcome({}), 'ENOQUORUM');
    assert.equal(await outcome({ guard: 'on' }), 'ENOQUORUM');
    assert.equal(await outcome({ guard: 'durable' }), 'acquired');
    assert.equal(await outcome({ guard: 'off' }), 'acquired');
    await forget(young);
    const client = clientOf(t, young, { ttl: 1000, maxTtl: 1500 });
    const time = await timeOf(() => client.acquire('young'));
    assert.ok(time > 1000 && time < 30000, `${time}`);
  });

  it('keyFormat', async (t) => {
    await Promise.all(servers.map((server) => server.vote('é:%s%%')));
    const client = clientOf(t, servers, { keyFormat: 'é:%s%%' });
    await client.acquire('format', { ttl: 30000 });
    await until(async () => await count(servers, 'é:format%') === 3);
    assert.equal(await count(servers, 'format'), 0);
  });

  it('clientName and purpose', async (t) => {
    const client = clientOf(t, servers, { clientName: 'billing', purpose: 'sends invoices' });
    await client.peek('name');
    const { name } = await until(
      async () => /(?<name>billing\S*)/.exec(await servers[0].ask('CLIENT', 'LIST'))?.groups);
    assert.match(name, new RegExp(`/pid=${process.pid}/.*/for=sends.*invoices`));
  });

  it('nodeTimeout', async (t) => {
    const slow = await serversOf(t, 3);
    const times = [];
    for (const nodeTimeout of [50, 3000]) {
      const client = clientOf(t, slow, { nodeTimeout });
      assert.equal(await outcomeOf(client.acquire('timeout')), 'acquired');
      for (const server of slow) server.freeze();
      times.push(await timeOf(() => client.acquire('timeout', { wait: 0 })));
      for (const server of slow) server.thaw();
    }
    assert.ok(times[0] < times[1] && times[1] > 2900, `${times}`);
  });

  it('connectTimeout', async (t) => {
    const slow = await serversOf(t, 3);
    for (const server of slow) server.freeze();
    const times = [];
    for (const connectTimeout of [100, 4000]) {
      // The timeout runs from the creation of the client, which begins to connect at once.
      times.push(await timeOf(
        () => clientOf(t, slow, { connectTimeout }).acquire('connect', { wait: 0 })));
    }
    for (const server of slow) server.thaw();
    assert.ok(times[0] < times[1] && times[1] > 3900, `${times}`);
  });

  it('retryMin, retryMax and waitInPauses', async (t) => {
    const lock = await clientOf(t, servers).acquire('pauses', { ttl: 30000 });
    const [often, seldom] = await Promise.all([[1, 5], [4000, 4000]].map(
      async ([retryMin, retryMax]) => {
        const client = clientOf(t, servers, { waitInPauses: true, retryMin, retryMax });
        assert.equal(await outcomeOf(client.acquire('pauses', { wait: 5000 })), 'ETIMEDOUT');
        return metric(client, 'redlock_attempts_total');
      }));
    assert.ok(often > seldom && seldom <= 3, `${often}, ${seldom}`);
    assert.equal(await count(servers, 'pauses:line'), 0);
    const next = clientOf(t, servers).acquire('pauses');
    await queued(servers, 'pauses', 1);
    await lock.release();
    assert.ok((await next).held);
  });

  it('reconnectMin and reconnectMax', async (t) => {
    const connections = [0, 0];
    const doors = connections.map((_, i) => net.createServer((socket) => {
      connections[i]++;
      socket.on('error', () => {});
      socket.destroy();
    }));
    const urls = await Promise.all(doors.map((door) => new Promise((resolve) => {
      door.listen(0, '127.0.0.1', () => resolve(`redis://127.0.0.1:${door.address().port}`));
    })));
    clientOf(t, [urls[0]], { reconnectMin: 1, reconnectMax: 20 });
    clientOf(t, [urls[1]], { reconnectMin: 5000, reconnectMax: 5000 });
    t.after(() => doors.map((door) => door.close()));
    await until(() => connections[0] > 15);
    assert.ok(connections[0] > 2 * connections[1], `${connections}`);
  });

  it('driftPpm and minValidityPercent', async (t) => {
    const lock = await clientOf(t, servers, { driftPpm: 400000 }).acquire('drift', { ttl: 30000 });
    assert.ok(lock.validity > 10000 && lock.validity < 18000, `${lock.validity}`);
    const slow = await serversOf(t, 3);
    for (const [minValidityPercent, outcome] of [[90, false], [10, true]]) {
      const client = clientOf(t, slow, { nodeTimeout: 7000, minValidityPercent });
      assert.equal(await outcomeOf(client.acquire('late')), 'acquired');
      for (const server of slow) server.freeze();
      const attempt = outcomeOf(client.acquire('late', { wait: 0, ttl: 8000 }));
      await sleep(1000);
      for (const server of slow) server.thaw();
      assert.equal(await attempt === 'acquired', outcome);
    }
  });

  it('maxInFlight', async (t) => {
    const outcomes = async (options) => {
      const client = clientOf(t, servers, options);
      await client.peek('flight');
      const names = Array.from({ length: 20 }, (_, i) => `flight ${i} ${options.maxInFlight}`);
      const locks = names.map((name) => outcomeOf(client.acquire(name, { wait: 0 })));
      return [...new Set(await Promise.all(locks))].sort();
    };
    assert.deepEqual(await outcomes({}), ['acquired']);
    assert.deepEqual(await outcomes({ maxInFlight: 2 }), ['ENOQUORUM', 'acquired']);
  });

  it('handMax', async (t) => {
    for (const [handMax, expected] of [[0, ['other', 'own']], [16, ['own', 'other']]]) {
      const [client, other] = [clientOf(t, servers, { handMax }), clientOf(t, servers)];
      const name = `hand ${handMax}`;
      const lock = await client.acquire(name, { ttl: 30000 });
      const order = [];
      const waits = [other.using(name, () => { order.push('other'); })];
      await queued(servers, name, 1);
      waits.push(client.using(name, () => { order.push('own'); }));
      await sleep(100);
      await lock.release();
      await Promise.all(waits);
      assert.deepEqual(order, expected);
    }
  });

  it('nodeMayChange and refuseUnseenFailovers', async (t) => {
    const client = clientOf(t, servers, { nodeMayChange: true });
    assert.equal(await outcomeOf(client.acquire('change')), 'acquired');
    assert.equal(await outcomeOf(client.acquire('change', { shared: true })), 'EUNSUPPORTED');
    const blind = await serversOf(t, 3, 'user default on nopass ~* &* +@all -info');
    const unseen = (options) =>
      outcomeOf(clientOf(t, blind, { guard: 'off', ...options }).acquire('unseen', { wait: 0 }));
    assert.equal(await unseen({}), 'acquired');
    assert.equal(await unseen({ refuseUnseenFailovers: true }), 'ENOQUORUM');
  });

  it('mismatch', async (t) => {
    const [server] = await serversOf(t, 1);
    const lines = [];
    const lockOf = (options) =>
      clientOf(t, [server], { guard: 'off', ...options }).acquire('mismatch', { wait: 0 });
    await (await lockOf({})).release();
    await assert.rejects(lockOf({ maxTtl: 90000, mismatch: 'refuse' }), (error) =>
      error.code === 'EMISMATCH' &&
      error.message.includes('uses a longest TTL of 60 s, and this client 90 s'));
    assert.equal(await outcomeOf(lockOf({ maxTtl: 90000, mismatch: 'ignore' })), 'acquired');
    const trace = (line) => { lines.push(line); };
    assert.equal(await outcomeOf(lockOf({ maxTtl: 90000, trace })), 'acquired');
    assert.ok(lines.some((line) => line.startsWith('mismatch: ')));
  });

  it('trace', async (t) => {
    const lines = [];
    const client = clientOf(t, servers, { trace: (line) => { lines.push(line); } });
    const lock = await client.acquire('traced', { ttl: 30000 });
    await until(() => lines.some((line) => line.includes('held for')));
    assert.ok(lines.every((line) => !line.includes(lock.token) && !line.endsWith('\n')));
  });

});

describe('an option that keeps JavaScript busy', () => {
  it('worker', async (t) => {
    const client = clientOf(t, servers, { worker: true });
    const lock = await client.acquire('worker', { ttl: 600, renew: true });
    for (let turn = 0; turn < 3; turn++) {
      for (const end = performance.now() + 1000; performance.now() < end;);
      assert.ok(lock.held);
      await sleep(0);
    }
    assert.equal(lock.signal.aborted, false);
    await lock.release();
    assert.equal(await count(servers, 'worker'), 0);
  });
});
