'use strict';
// What an operation costs in timers and in messages between the threads. Nothing here is timed.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { folder, Program, startServers, together, urlsOf } = require('./support.js');

let environment;
before(async () => { environment = { REDLOCK_NODES: urlsOf(await startServers(1)).join() }; });

/** Runs @text after @setup, which comes before the package is loaded. Returns the output. */
async function output(setup, text) {
  const source = `${setup}
    const { Redlock } = require(${JSON.stringify(folder)});
    (async () => { ${text} })();`;
  const ended = await new Program([process.execPath, '-e', source], environment).end();
  assert.deepEqual([ended.status, ended.stderr], [0, '']);
  return ended.stdout;
}

describe('a client', together, () => {
  // Once the client is connected, its timers never fire, and the last one becomes overdue.
  const stoppable = `
    const timers = require('node:timers'), { setTimeout } = timers;
    let isStopped = false;
    timers.setTimeout = (ring, ms) => setTimeout(() => isStopped || ring(), ms);`;

  for (const worker of [false, true]) {
    it(`needs no timer for the next turn, with worker: ${worker}`, async () => {
      const text = `
        const client = new Redlock({ worker: ${worker}, nodeTimeout: 60000 });
        await client.using('connected ${worker}', () => {});
        await client.acquire('expires ${worker}', { ttl: 1000, atRisk: 900 });
        isStopped = true;
        await require('node:timers/promises').setTimeout(1100);
        for (let i = 0; i < 100; i++) await client.peek('free');
        await Promise.all([1, 2, 3, 4].map(() =>
          client.using('permits ${worker}', { permits: 2 }, () => {})));
        console.log('done');
        process.exit();`;
      assert.equal(await output(stoppable, text), 'done');
    });
  }

  it('sends its thread one flat message for all acquires, and one for all releases', async () => {
    const text = `
      const client = new Redlock({ worker: true });
      await client.using('connected', () => {});
      const nextTurn = () => require('node:timers/promises').setImmediate();
      await nextTurn();
      const { prototype } = MessagePort, { postMessage } = prototype, sent = [];
      prototype.postMessage = function (message) {
        sent.push(message.some(Array.isArray) ? 'nested' : 'flat');
        postMessage.call(this, message);
      };
      const locks = await Promise.all(['a', 'b', 'c'].map((name) => client.acquire(name)));
      await Promise.all(locks.map((lock) => lock.release()));
      await nextTurn();
      await nextTurn();
      console.log(sent.join());`;
    assert.equal(await output('', text), 'flat,flat');
  });
});
