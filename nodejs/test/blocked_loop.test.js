'use strict';
// JavaScript that is busy, so that a client without a worker thread cannot work meanwhile.

process.env.TEST_NO_WORKER = 'yes';

const assert = require('node:assert/strict');
const net = require('node:net');
const { once } = require('node:events');
const { before, describe, it } = require('node:test');
const { block, clientOf, count, serversOf, sleep, startServers, until } = require('./support.js');

let servers;
before(async () => { servers = await startServers(3); });

function work(ms) {
  const end = performance.now() + ms;
  while (performance.now() < end);
}

const codeOf = (act) => {
  try {
    act();
    return 'none';
  } catch (error) {
    return error.code;
  }
};

describe('a program that was busy for longer than its lease is told before it goes on', () => {
  // Each on a lock of its own: what one asks must not help the next one.
  const looks = {
    'by held': (lock) => { assert.equal(lock.held, false); },
    'by validity': (lock) => { assert.equal(lock.validity, 0); },
    'by token': (lock) => { assert.equal(lock.token, undefined); },
    'by signal.aborted': (lock, signal) => { assert.equal(signal.aborted, true); },
    'by signal.reason': (lock, signal) => { assert.equal(signal.reason?.code, 'EEXPIRED'); },
    'by signal.throwIfAborted()': (lock, signal) => {
      assert.equal(codeOf(() => signal.throwIfAborted()), 'EEXPIRED');
    },
    'by a signal that it asks for now': (lock) => {
      assert.equal(codeOf(() => lock.signal.throwIfAborted()), 'EEXPIRED');
    },
    'by a function that takes a signal': async (lock, signal) => {
      await assert.rejects(sleep(20000, undefined, { signal }), { name: 'AbortError' });
    },
    'by extend()': async (lock) => { await assert.rejects(lock.extend(), { code: 'EEXPIRED' }); },
    'by an event, once': async (lock, signal, events) => {
      await until(() => events.length > 0);
      await sleep(50);
      assert.deepEqual(events, ['EEXPIRED']);
    },
  };

  async function look(t, renew, pause) {
    const client = clientOf(t, servers);
    // On a busy machine, the client's start-up would use up most of these short leases.
    await (await client.acquire('start-up')).release();
    const locks = await Promise.all(Object.keys(looks).map((name) =>
      client.acquire(`${name}, ${renew}, ${pause}`, { ttl: 600, renew })));
    const signals = locks.map(({ signal }) => signal);
    const events = locks.map(() => []);
    signals.forEach((signal, i) =>
      signal.addEventListener('abort', () => events[i].push(signal.reason.code)));
    work(800);
    await pause?.();
    for (const [i, [name, isTold]] of Object.entries(looks).entries())
      await t.test(name, () => isTold(locks[i], signals[i], events[i]));
  }

  it('at once', (t) => look(t, false));
  it('if the lock renews itself', (t) => look(t, true));
  it('after await null', (t) => look(t, true, () => null));

  it('and the loss is counted, for a permit as for a lock', async (t) => {
    const client = clientOf(t, servers);
    const locks = await Promise.all([{}, { permits: 2 }].map((options) =>
      client.acquire('counted', { ttl: 300, ...options })));
    work(350);
    await Promise.allSettled(locks.map((lock) => lock.release()));
    assert.match(await client.metrics(), /^redlock_losses_total\S* 2$/m);
  });

  it('and the next operation fails with the reason', async (t) => {
    const client = clientOf(t, servers);
    const cases = [['release', {}], ['extend', { permits: 2 }], ['release', { shared: true }], ['leave', {}]];
    const locks = await Promise.all(cases.map(([, options], i) =>
      client.acquire(`reason ${i}`, { ttl: 600, renew: true, ...options })));
    work(750);
    await Promise.all(cases.map(([operation], i) =>
      assert.rejects(locks[i][operation](), { code: 'EEXPIRED', message: /because this process was paused/ })));
  });

  it('and using() rejects', async (t) => {
    const client = clientOf(t, servers);
    await assert.rejects(client.using('using', { ttl: 300 }, () => work(400)),
      { code: 'EEXPIRED', lock: 'using' });
  });
});

describe('a program that is busy', () => {
  it('during start-up gets its lock at the first attempt', async (t) => {
    for (const ms of [100, 700, 1500]) {
      const client = clientOf(t, servers, { connectTimeout: 500 });
      process.nextTick(() => work(ms / 2));
      setImmediate(() => work(ms / 2));
      setTimeout(() => work(ms / 2), 1);
      const first = client.acquire(`start ${ms}`, { wait: 0 });
      work(ms);
      await (await first).release();
    }
  });

  it('again and again gets its locks, and keeps them', async (t) => {
    const client = clientOf(t, servers, { nodeTimeout: 300 });
    const timer = setInterval(() => work(400), 420);
    t.after(() => clearInterval(timer));
    const kept = await client.acquire('kept', { ttl: 4000, renew: true });
    for (let i = 0; i < 8; i++)
      await (await client.acquire('now and then', { wait: 0 })).release();
    assert.equal(kept.signal.aborted, false);
    await kept.release();
  });

  const turns = { setImmediate, setTimeout };
  for (const [name, turn] of Object.entries(turns)) {
    it(`in slices, with ${name} between them, keeps all of its locks`, async (t) => {
      const client = clientOf(t, servers, { nodeTimeout: 200 });
      const locks = [await client.acquire(`${name} slices`, { ttl: 3000, renew: true })];
      for (const ttl of [3900, 4800])
        locks.push(await client.acquire(`${name} slices ${ttl}`, { ttl, renew: true }));
      for (let i = 0; i < 11; i++) {
        block(500);
        await new Promise((resolve) => { turn(resolve); });
      }
      assert.deepEqual(locks.map(({ signal }) => signal.reason), locks.map(() => undefined));
      assert.match(await client.metrics(), /renewals_total.*"failed"} 0$/m);
    });
  }

  /** Freezes all servers but the first, and returns them once the renewal of @name has been sent. */
  async function holdUpRenewal(own, name) {
    const [witness, ...majority] = own;
    await until(async () => await count(own, name) === 3);
    for (const server of majority) server.freeze();
    await witness.ask('PERSIST', name);
    await until(async () => await witness.ask('PTTL', name) > 0);
    await sleep(20);
    return majority;
  }

  it('past the at-risk time reads the reply to its renewal before its timers run', async (t) => {
    const own = await serversOf(t, 3);
    const client = clientOf(t, own, { nodeTimeout: 20000 });
    const lock = await client.acquire('unread', { ttl: 4500, atRisk: 2000, renew: true });
    const { signal } = lock;
    const majority = await holdUpRenewal(own, 'unread');
    // After this phase of the event loop, Node.js runs its timers before it reads any socket.
    await new Promise(setImmediate);
    for (const server of majority) server.thaw();
    block(lock.validity - 1900);
    await until(() => lock.validity > 2000 || signal.aborted);
    assert.equal(signal.reason, undefined);
  });

  it('between two replies reads the second, and renews its other lock at once', async (t) => {
    const own = await serversOf(t, 3);
    const client = clientOf(t, own, { nodeTimeout: 20000 });
    const [first, other] = await Promise.all([
      client.acquire('first', { ttl: 4500, atRisk: 2000, renew: true }),
      client.acquire('other', { ttl: 6000, atRisk: 2800, renew: true })]);
    const signals = [first.signal, other.signal];
    const majority = await holdUpRenewal(own, 'first');
    // One server's reply makes the client schedule a turn, which comes after the first long block.
    await new Promise(setImmediate);
    const third = client.acquire('third');
    await new Promise(process.nextTick);
    block(100);
    await new Promise(setImmediate);
    for (const server of majority) server.thaw();
    block(first.validity - 1900); // The other lock's renewal becomes due.
    const untilAtRisk = other.validity - 2700;
    await new Promise(setImmediate);
    block(untilAtRisk);
    await third;
    await until(() => other.validity > 2800 || other.signal.aborted);
    assert.deepEqual(signals.map(({ reason }) => reason?.message), [undefined, undefined]);
  });

  /** Listens on a free port, and returns that port. */
  async function listen(t, onConnection) {
    const listener = net.createServer({ noDelay: true }, onConnection).listen(0, '127.0.0.1');
    t.after(() => { listener.close(); });
    await once(listener, 'listening');
    return listener.address().port;
  }

  it("in a socket's callback renews a lock while it waits for the replies for another", async (t) => {
    const own = await serversOf(t, 3);
    const client = clientOf(t, own, { nodeTimeout: 20000 });
    const port = await listen(t, (peer) => peer.on('data', () => block(1000)));
    const socket = net.connect(port, '127.0.0.1');
    const [, other] = await Promise.all([
      client.acquire('first', { ttl: 4500, renew: true }),
      client.acquire('other', { ttl: 7500, renew: true })]);
    await holdUpRenewal(own, 'first');
    await own[0].ask('PERSIST', 'other');
    await new Promise(setImmediate);
    socket.end('work');
    block(other.validity - 4800); // The other lock's renewal becomes due.
    await once(socket, 'close');
    const left = await own[0].ask('PTTL', 'other');
    assert.ok(left > 0 && left < 7000, `the key was not renewed before the callback: ${left} ms left`);
  });

  it('past the at-risk time reads the second of two replies on one connection', async (t) => {
    let heldBack;
    const port = await listen(t, (peer) => {
      const server = peer.pipe(net.connect(servers[0].port, '127.0.0.1'));
      peer.on('error', () => server.destroy());
      server.on('data', (reply) => (heldBack ? heldBack.push(() => peer.write(reply)) : peer.write(reply)));
    });
    const client = clientOf(t, [`redis://127.0.0.1:${port}`], { nodeTimeout: 20000 });
    const lock = await client.acquire('second reply', { ttl: 4500, atRisk: 2000, renew: true });
    const { signal } = lock;
    heldBack = [];
    const other = client.acquire('first reply');
    await until(() => heldBack.length === 2);
    const [sendGrant, sendRenewal] = heldBack;
    heldBack = undefined;
    sendGrant();
    await other;
    await new Promise(setImmediate);
    sendRenewal();
    block(lock.validity - 1900);
    await until(() => lock.validity > 2000 || signal.aborted);
    assert.equal(signal.reason, undefined);
  });

  it('in slices learns in time that its servers hang', async (t) => {
    const own = await serversOf(t, 3);
    const client = clientOf(t, own, { nodeTimeout: 200 });
    const lock = await client.acquire('hung', { ttl: 3000, renew: true });
    const seen = [];
    lock.signal.addEventListener('abort', () => seen.push(lock.signal.reason.code, lock.held));
    for (const server of own) server.freeze();
    let code;
    client.acquire('other', { wait: 0 }).catch((error) => { code = error.code; });
    for (let i = 0; i < 40 && (seen.length === 0 || code === undefined); i++) {
      block(250);
      await new Promise(setImmediate);
    }
    assert.deepEqual([...seen, code], ['EATRISK', true, 'ENOQUORUM']);
  });

  it('between two attempts finds its servers, however long it was', async (t) => {
    const client = clientOf(t, servers);
    for (const ms of [0, 60, 600, 1500]) {
      work(ms);
      const next = client.acquire('between', { wait: 0 });
      work(ms);
      await (await next).release();
    }
  });
});
