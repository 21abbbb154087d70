'use strict';
// A program that runs for long: 100,000 locks later, it needs no more memory.

const assert = require('node:assert/strict');
const { before, it } = require('node:test');
const { javascript, startServers, urlsOf } = require('./support.js');

const MIB = 2 ** 20;

let servers;
before(async () => { servers = await startServers(1); });

const cycles = `
  require('node:v8').setFlagsFromString('--expose-gc');
  const collect = require('node:vm').runInNewContext('gc');
  const client = new Redlock(args);
  const other = new Redlock(args);
  const taken = await other.acquire('taken', { ttl: 60000, renew: true });
  let last = 0;

  async function cycle(i) {
    const lock = await client.acquire('lock ' + i, { renew: i % 2 === 0, fence: i % 64 === 0 });
    lock.signal.addEventListener('abort', () => {});
    if (i % 16 === 0) await client.acquire('taken', { wait: 0 }).catch(() => {});
    if (i % 64 === 1) await client.acquire('taken', { wait: 1 }).catch(() => {});
    if (i % 64 === 2) await client.peek('taken');
    if (i % 64 === 3) await lock.extend();
    await lock.release();
    // Otherwise, V8 keeps a varying number of pages that have held garbage, and rss counts them.
    if (i % 2000 === 0) collect();
  }
  async function run(until) {
    await Promise.all(Array.from({ length: 64 }, async () => {
      while (last < until) await cycle(++last);
    }));
    collect();
    const { heapUsed, rss } = process.memoryUsage();
    console.log(heapUsed, rss);
  }
  await run(20000);
  await run(100000);
  await taken.release();`;

it('needs no more memory after 100,000 locks than after 20,000', async () => {
  // With a higher limit, V8's young generation may still be growing after the first measurement.
  const environment = { NODE_OPTIONS: '--max-semi-space-size=2' };
  const { status, stdout, stderr } = await javascript(cycles, urlsOf(servers), environment).end();
  assert.deepEqual([status, stderr], [0, '']);
  const [[heap, all], [heapLater, allLater]] = stdout.split('\n').map((line) => line.split(' '));
  // 50 and 200 bytes for each lock: less than any object of a lock takes.
  assert.ok(heapLater - heap < 4 * MIB, `heap: from ${heap} to ${heapLater}`);
  assert.ok(allLater - all < 16 * MIB, `all memory: from ${all} to ${allLater}`);
});
