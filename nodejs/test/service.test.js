'use strict';
// What a service needs: its health, waits that end while no client gets a lock, and an end that
// finishes the work.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { describe, it } = require('node:test');
const { clientOf, count, javascript, queued, RedlockError, serversOf, together, until, urlsOf } =
  require('./support.js');

/** Each test runs with a client in this thread, and with one in a thread of its own. */
function both(name, test) {
  it(name, (t) => test(t, false));
  it(`${name}, in a thread`, (t) => test(t, true));
}
const codeOf = (promise) => promise.then(() => 'nothing', ({ code }) => code);

describe('onQuorum', together, () => {
  both('says whether locks can be acquired, and why not', async (t, worker) => {
    const servers = await serversOf(t, 3);
    const heard = [];
    const onQuorum = (why) => { heard.push(why); };
    clientOf(t, servers, { worker, onQuorum, guard: 'off', reconnectMax: 100 });
    await until(() => heard.length === 1);
    await Promise.all([servers[0].kill(), servers[1].kill()]);
    await until(() => heard.length === 2);
    await servers[0].restart();
    await until(() => heard.length === 3);
    const [first, why, last] = heard;
    assert.deepEqual([first, last], [undefined, undefined]);
    assert.ok(why instanceof RedlockError);
    assert.deepEqual([why.code, why.lock, why.servers.length], ['ENOQUORUM', undefined, 3]);
    assert.ok(why.message.includes(`${servers[0].address}: unreachable`), why.message);
  });

  both('says so at first if the servers are not there', async (t, worker) => {
    const why = await new Promise((resolve) => {
      clientOf(t, ['redis://127.0.0.1:1'], { worker, onQuorum: resolve });
    });
    assert.deepEqual([why.code, why.servers[0].vote], ['ENOQUORUM', 'unreachable']);
  });
});

describe('quorumWait', together, () => {
  both('ends a wait while too few servers can vote', async (t, worker) => {
    const servers = await serversOf(t, 3);
    const client = clientOf(t, servers, { worker });
    await Promise.all([servers[0].kill(), servers[1].kill()]);
    for (const options of [{}, { permits: 2 }, { shared: true }]) {
      for (const quorumWait of [1, 300]) {
        const wait = client.acquire('outage', { ...options, quorumWait });
        assert.equal(await codeOf(wait), 'ENOQUORUM');
      }
    }
  });

  both('leaves alone a wait for another client', async (t, worker) => {
    const servers = await serversOf(t, 3);
    const lock = await clientOf(t, servers).acquire('busy', { ttl: 60000 });
    const client = clientOf(t, servers, { worker });
    const waits = [1, Infinity].map(
      (quorumWait) => client.using('busy', { quorumWait }, () => 'done'));
    await queued(servers, 'busy', 1);
    await lock.release();
    assert.deepEqual(await Promise.all(waits), ['done', 'done']);
  });
});

describe('drain()', together, () => {
  both('lets the work end, and begins nothing new', async (t, worker) => {
    const servers = await serversOf(t, 3);
    const other = clientOf(t, servers);
    await other.acquire('other', { ttl: 60000 });
    const client = clientOf(t, servers, { worker });
    const ends = [];
    let finish;
    const work = client.using('work', async (signal, lock) => {
      await new Promise((resolve) => { finish = resolve; });
      await lock.extend();
      return !signal.aborted && lock.held;
    });
    const done = work.then((held) => ends.push(`work ${held}`));
    const wait = codeOf(client.acquire('other'));
    await until(() => finish);
    await queued(servers, 'other', 1);
    const drained = client.drain().then(() => ends.push('drained'));
    assert.deepEqual([await wait, await codeOf(client.acquire('new'))], ['ECLOSED', 'ECLOSED']);
    assert.equal(await codeOf(client.adopt('other', { token: 'a' })), 'ECLOSED');
    assert.deepEqual([ends, await count(servers, 'work')], [[], 3]);
    finish();
    await Promise.all([done, drained]);
    assert.deepEqual(ends, ['work true', 'drained']);
    assert.equal(await other.peek('work'), undefined);
    await client.drain(); // Nothing is left to do.
    await client.close();
    assert.equal(await codeOf(client.drain()), 'ECLOSED');
  });

  both('ends with close()', async (t, worker) => {
    const servers = await serversOf(t, 3);
    const client = clientOf(t, servers, { worker });
    await client.acquire('for ever', { renew: true });
    const drained = codeOf(client.drain());
    await client.close();
    assert.equal(await drained, 'ECLOSED');
    assert.equal(await count(servers, 'for ever'), 0);
  });
});

describe('keep', together, () => {
  it('leaves the lock held after the work, to the end of its lease', async (t) => {
    const servers = await serversOf(t, 3);
    const client = clientOf(t, servers);
    const trouble = new Error('of the work');
    const work = { kept: () => 'done', failed: () => { throw trouble; } };
    const options = { keep: true, ttl: 60000 };
    assert.equal(await client.using('kept', options, work.kept), 'done');
    await assert.rejects(client.using('failed', options, work.failed), trouble);
    await client.close();
    assert.deepEqual([await count(servers, 'kept'), await count(servers, 'failed')], [3, 3]);
  });

  it('is refused for locks that cannot be left', async (t) => {
    const client = clientOf(t, await serversOf(t, 3));
    for (const options of [{ shared: true }, { permits: 2 }]) {
      const work = client.using('shared', { keep: true, ...options }, () => assert.fail('it ran'));
      assert.equal(await codeOf(work), 'EINVAL');
    }
  });
});

describe("the manual's job that runs once", together, () => {
  const page = fs.readFileSync(path.join(__dirname, '../../docs/nodejs.md'), 'utf8');
  const [sample] = /^const once = .*?(?=^```)/ms.exec(page);
  const machine = (servers, wait = '$1') => javascript(
    sample.replace(/wait: (\d+)/, `wait: ${wait}`), [], { REDLOCK_NODES: urlsOf(servers).join() });

  it('runs on one of several machines, and all of them succeed', async (t) => {
    const servers = await serversOf(t, 3);
    const ends = await Promise.all([1, 2, 3].map(() => machine(servers).end()));
    assert.deepEqual(ends.map(({ status, said }) => `${status} ${said}`).sort(),
      ['0 ', '0 ', '0 The job runs.']);
  });

  it('fails without a quorum, long before the lock of another machine expires', async (t) => {
    const [ttl, wait] = [/ttl: (\d+)/, /wait: (\d+)/].map((option) => option.exec(sample)[1]);
    assert.ok(wait <= ttl / 2);
    const servers = await serversOf(t, 3);
    for (const server of servers.slice(1)) server.freeze();
    const { status, said, complained } = await machine(servers, 1000).end();
    assert.deepEqual([status, said], [1, '']);
    assert.match(complained, /ENOQUORUM/);
  });
});
