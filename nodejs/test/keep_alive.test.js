'use strict';
// What keeps a program alive, and what does not. The package prints nothing.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { clientOf, count, javascript, sleep, startServers, urlsOf, until } = require('./support.js');

let servers;
let environment;
before(async () => {
  servers = await startServers(3);
  environment = { REDLOCK_NODES: urlsOf(servers).join() };
});

// No test waits for the end of such a lease.
const LONG = '{ ttl: 60000 }';
const run = (text, ...args) =>
  javascript(`const client = new Redlock(); ${text}`, args, environment);

/** The program ends with 0, and prints only its own output. */
async function play(text, ...args) {
  const { status, stdout, stderr } = await run(text, ...args).end();
  assert.deepEqual([status, stderr], [0, ''], text);
  return stdout;
}

describe('a program ends by itself', { concurrency: true }, () => {
  const idle = {
    'that has never been used': '',
    'that has released its locks': `for (const name of ['idle 1', 'idle 2'])
      await (await client.acquire(name)).release();`,
    'that has answered': 'await client.peek("idle 3"); await client.metrics();',
    'that is closed, twice': 'await Promise.all([client.close(), client.close()]);',
    'in a thread, that has released its lock':
      `const other = new Redlock({ worker: true, onQuorum: () => {} });
      await other.using('idle 7', () => {});`,
    'that has finished its work': 'await client.using("idle 8", () => {}); await client.drain();',
    'that nobody refers to': 'new Redlock().using("idle 4", () => {});',
    'whose lock was left to others': `const lock = await client.acquire('idle 5', ${LONG});
      await lock.leave();`,
    'whose wait was canceled': `const lock = await client.acquire('idle 6');
      await client.acquire('idle 6', { signal: AbortSignal.timeout(50) }).catch(() => {});
      await lock.release();`,
  };
  for (const [what, text] of Object.entries(idle))
    it(`with a client ${what}`, async () => { assert.equal(await play(text), ''); });

  it('with a client whose servers are not there', async () => {
    const text = `new Redlock('redis://127.0.0.1:1')
      .acquire('a', { wait: 0 }).catch(({ code }) => console.log(code));`;
    assert.equal(await play(text), 'ENOQUORUM');
  });
});

describe('a program goes on', { concurrency: true }, () => {
  it('while it holds a lock that it renews', async () => {
    const program = run(`const lock = await client.acquire('held', { ttl: 2000, renew: true });
      console.log('held');
      process.on('SIGUSR2', () => lock.release());`);
    await program.waitForOutput('held');
    await sleep(4000); // Two leases later.
    await until(async () => await count(servers, 'held') === 3);
    program.child.kill('SIGUSR2');
    assert.deepEqual(await program.end(), { status: 0, stdout: 'held', stderr: '' });
  });

  it('until the end of a lease that it does not renew', async () => {
    assert.equal(await play(`const lock = await client.acquire('short', { ttl: 500 });
      process.on('exit', () => console.log(lock.held));`), 'false');
  });

  it('while it waits for a lock', async (t) => {
    const lock = await clientOf(t, servers).acquire('wait', { ttl: 60000 });
    const program = run(`const onWaiting = () => console.log('waits');
      await client.acquire('wait', { onWaiting });
      console.log('has it');
      process.exit();`);
    await program.waitForOutput('waits');
    await lock.release();
    await program.waitForOutput('has it');
    const { status, stdout } = await program.end();
    assert.deepEqual([status, stdout.split('\n').at(-1)], [0, 'has it']);
  });

  it('until close() has released its locks', async () => {
    assert.equal(await play(`await client.acquire('closing', ${LONG});
      client.close().then(() => console.log('closed'));`), 'closed');
    assert.equal(await count(servers, 'closing'), 0);
  });
});
