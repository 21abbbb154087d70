'use strict';
// The manual's program for a job that only one of several machines is to run.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { describe, it } = require('node:test');
const { Server, javascript, serversOf, together, urlsOf } = require('./support.js');

describe("the manual's job that runs once", together, () => {
  const page = fs.readFileSync(path.join(__dirname, '../../docs/nodejs.md'), 'utf8');
  const [sample] = /^const headStart = .*?(?=^```)/ms.exec(page);
  const run = (text, servers) => javascript(
    `const sleep = require('node:timers/promises').setTimeout; ${text}`, [],
    { REDLOCK_NODES: urlsOf(servers).join() });
  const machine = (servers, wait = '$1') => run(
    sample.replace(/headStart = \d+/, 'headStart = 0').replace(/wait: (\d+)/, `wait: ${wait}`),
    servers);

  it('runs on one of several machines, and all of them succeed', async (t) => {
    const servers = await serversOf(t, 3);
    const ends = await Promise.all([1, 2, 3].map(() => machine(servers).end()));
    assert.deepEqual(ends.map(({ status, said }) => `${status} ${said}`).sort(),
      ['0 ', '0 ', '0 The job runs.']);
  });

  // With nodeMayChange, the delay counts from the first connection. Times are a tenth.
  it('runs on a server whose startup delay has not begun', async () => {
    const text = sample.replace('Redlock()', 'Redlock({ maxTtl: 60000, nodeMayChange: true })')
      .replace(/\d+/g, '$& / 10');
    const server = await Server.startUnused();
    const ends = await Promise.all([1, 2].map(() => run(text, [server]).end()));
    assert.deepEqual(ends.map(({ status, said }) => `${status} ${said}`).sort(),
      ['0 ', '0 The job runs.']);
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
