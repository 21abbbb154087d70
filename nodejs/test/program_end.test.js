'use strict';
// When a program ends by itself, and what it leaves on the servers.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { clientOf, count, javascript, queued, startServers, together, until, urlsOf } =
  require('./support.js');

let servers;
let environment;
before(async () => {
  servers = await startServers(3);
  environment = { REDLOCK_NODES: urlsOf(servers).join() };
});

/** What the program writes, if it ends with 0. */
async function play(text) {
  const { status, said, complained } = await javascript(text, [], environment).end();
  assert.deepEqual([status, complained], [0, '']);
  return said;
}

describe('a program', together, () => {
  const client = 'const client = new Redlock();\n';

  it('that ends releases its locks', async () => {
    const ends = {
      'process.exit(3);': 3,
      'throw new Error("its own");': 1,
      'await client.close();': 0,
      'lock.release();': 0, // The program does not await the release.
    };
    await Promise.all(Object.entries(ends).map(async ([end, status], i) => {
      const text = `${client}const options = { ttl: 60000, renew: true };
        const lock = await client.acquire('end ${i}', options); ${end}`;
      assert.equal((await javascript(text, [], environment).end()).status, status, end);
      await until(async () => await count(servers, `end ${i}`) === 0);
    }));
  });

  it('runs on while it holds a lock or waits for one, and not for a client alone', async (t) => {
    assert.equal(
      await play(`${client}await client.peek('idle'); console.log('asked');`), 'asked');
    const lock = await clientOf(t, servers).acquire('alive', { ttl: 30000 });
    const program = javascript(`${client}const lock = await client.acquire('alive', { ttl: 700 });
      console.log('has it'); lock.signal.onabort = () => console.log('signal');`, [], environment);
    await queued(servers, 'alive', 1);
    await lock.release();
    assert.deepEqual(await program.end(), { status: 0, said: 'has it\nsignal', complained: '' });
  });
});
