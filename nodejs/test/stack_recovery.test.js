'use strict';
// A program that catches a stack overflow goes on, wherever in the package the stack has ended.

const assert = require('node:assert/strict');
const { before, it } = require('node:test');
const { javascript, startServers, urlsOf } = require('./support.js');

let servers;
before(async () => { servers = await startServers(1); });

const program = (worker) => `
  const assert = require('node:assert/strict');
  const client = new Redlock(args, { worker: ${worker}, nodeTimeout: 20000 });
  const options = { ttl: 60000 };
  const leader = await client.acquire('leader ${worker}', options);

  // Calls act() at the end of the stack, and then at each depth on the way back.
  async function atEachDepth(act) {
    const results = [];
    (function descend() {
      try { descend(); } catch {}
      if (results.length < 1500) results.push(act(results.length));
    })();
    const outcomes = await Promise.allSettled(results);
    for (const { reason } of outcomes) assert.ok(!reason || reason instanceof RangeError, reason);
    return outcomes.filter(({ value }) => value).map(({ value }) => value);
  }

  await atEachDepth(() => leader.held && leader.validity && !leader.signal.aborted);
  await atEachDepth(() => client.peek('free'));
  const locks = await atEachDepth((i) => client.acquire('deep ${worker} ' + i, options));
  await atEachDepth((i) => locks[i % locks.length]?.release());
  await Promise.all(locks.filter((lock) => lock.held).map((lock) => lock.release()));

  assert.ok(leader.held && !leader.signal.aborted);
  await leader.release();
  await client.drain(); // Nothing is left over.
  console.log('done');`;

for (const worker of [false, true]) {
  it(`keeps its locks, and leaves nothing half begun (worker: ${worker})`, async () => {
    const { status, stdout, stderr } = await javascript(program(worker), urlsOf(servers)).end();
    assert.deepEqual([status, stdout], [0, 'done'], stderr.slice(-2000));
  });
}
