'use strict';
// The startup delay: servers that have run for long have none, and a warning explains that of
// others.

const assert = require('node:assert/strict');
const { describe, it } = require('node:test');
const { Server, clientOf, javascript, together, until } = require('./support.js');

// The time left, that it happens once, and a remedy without the redlock command.
const EXPLANATION = /votes in \d+ s.* once .*max-ttl/;
const KINDS = [['a', {}], [['b', 'c'], {}], ['d', { permits: 2 }], ['e', { shared: true }]];
const patient = { connectTimeout: 20000, nodeTimeout: 20000 };

/** Servers that no client has used. They end with the tests of this file. */
const unused = (length) => Promise.all(Array.from({ length }, () => Server.startUnused()));

const warnings = [];
process.removeAllListeners('warning'); // Node.js would print them.
process.on('warning', (warning) => warnings.push(warning));
const warningsOf = (name) => warnings.map(({ message }) => message)
  .filter((message) => message.startsWith(`lock '${name}`));

const suite = (worker) => describe(`with worker: ${worker}`, together, () => {
  it('does not apply to unused servers that have run for maxTtl', async (t) => {
    const [one, ...three] = await unused(4);
    for (const server of [one, ...three]) {
      await until(async () =>
        /uptime_in_seconds:(\d+)/.exec(await server.ask('INFO', 'server'))[1] >= 4);
    }
    for (const servers of [[one], three]) {
      const client = clientOf(t, servers, { ...patient, worker, ttl: 2000, maxTtl: 2000 });
      assert.equal((await client.acquire('first', { wait: 0 })).name, 'first');
    }
  });

  it('is explained on standard error by default, once', async () => {
    const [server] = await unused(1);
    const { status, complained } = await javascript(`
      const client = new Redlock(words[0], { worker: ${worker} });
      process.on('warning', ({ message }) => {
        if (message.includes('votes in')) setTimeout(() => client.close(), 1500);
      });
      await Promise.allSettled([
        client.acquire('gives up first', { wait: 0 }),
        client.using('one', () => {}),
        client.acquire('two'),
      ]);`, [server.url]).end();
    assert.equal(status, 0);
    assert.equal(complained.match(/RedlockWarning.*votes in/g).length, 1, complained);
    assert.match(complained, EXPLANATION);
  });

  it('is explained for each kind of lock, also after a try or a short wait', async (t) => {
    const servers = await unused(1);
    await Promise.all(KINDS.map(async ([names, options]) => {
      const client = clientOf(t, servers, { ...patient, worker });
      for (const wait of [0, 100]) {
        await assert.rejects(client.acquire(names, { ...options, wait }),
          { code: 'ENOQUORUM', message: EXPLANATION });
      }
      const own = [names].flat().map((name) => `${name} ${worker}`);
      client.acquire(own, options).catch(() => {});
      assert.match(await until(() => warningsOf(own[0])[0]), EXPLANATION);
    }));
  });

  it('is explained to onWaiting instead, if there is one', async (t) => {
    const client = clientOf(t, await unused(1), { ...patient, worker });
    const reasons = [];
    const onWaiting = (why) => reasons.push(why.message);
    client.acquire(`told ${worker}`, { onWaiting }).catch(() => {});
    await until(() => reasons.length >= 3);
    assert.match(reasons.at(-1), EXPLANATION);
    assert.deepEqual(warningsOf(`told ${worker}`), []);
  });

  it('is not hidden by the warning of an outage before it', async (t) => {
    const [server] = await unused(1);
    await server.kill();
    const client = clientOf(t, [server], { ...patient, worker, reconnectMax: 100 });
    client.acquire(`late\n${worker}`).catch(() => {});
    const logged = () => warningsOf(`late?${worker}`); // A name cannot begin a line of the log.
    assert.match(await until(() => logged()[0]), /unreachable/);
    await server.restart();
    await until(() => logged().some((message) => EXPLANATION.test(message)));
  });
});

describe('the startup delay', together, () => { [false, true].forEach(suite); });
