'use strict';
// The end of a program whose client speaks TLS.

const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const path = require('node:path');
const { before, describe, it } = require('node:test');
const { count, javascript, tempDir, sleep, startServers, until } = require('./support.js');

const certificates = path.join(tempDir, 'certificates');
const fileOf = (name) => path.join(certificates, name);

let servers;
let args;
before(async () => {
  execFileSync(path.join(__dirname, '../../test/live/tls/make_certs.sh'), [certificates]);
  servers = await startServers(3, 'port 0', 'tls-port PORT', 'tls-auth-clients no',
    `tls-cert-file ${fileOf('server.crt')}`, `tls-key-file ${fileOf('server.key')}`,
    `tls-ca-cert-file ${fileOf('ca.crt')}`);
  args = [fileOf('ca.crt'), ...servers.map(({ port }) => `rediss://localhost:${port}`)];
});

// Their statuses.
const ends = {
  'process.exit(3)': 3,
  'setImmediate(() => { throw new Error("its own"); })': 1,
  'await Promise.reject(new Error("its own"))': 1,
  'process.on("SIGTERM", () => process.exit(5)); process.kill(process.pid, "SIGTERM")': 5,
  'lock.release()': 0,
  'lock.release(); process.exit()': 0,
  'client.close()': 0,
  'const more = await client.acquire("more " + process.pid); more.release(); process.exit()': 0,
};

for (const worker of [false, true]) {
  const where = worker ? 'with the client in a thread' : 'over TLS';
  describe(`locks are released at once, ${where}`, { concurrency: true }, () => {
    for (const [i, [end, status]] of Object.entries(ends).entries()) {
      it(`by ${end}`, async () => {
        const name = `end ${i} ${worker}`;
        const ended = await javascript(`
          const [tlsCaFile, ...servers] = args;
          const client = new Redlock(servers, { tlsCaFile, worker: ${worker} });
          const lock = await client.acquire('${name}', { ttl: 60000 });
          ${end};`, args).end();
        assert.equal(ended.status, status, ended.stderr);
        // Node.js sends one record of TLS in each turn of its loop. So a server that was asked in
        // the last turn may keep its key; the majority had answered before.
        await until(async () => await count(servers, name) <= (worker ? 0 : 1));
      });
    }
  });
}

it('an exit releases a lock that was granted while the loop was blocked', async () => {
  const ended = await javascript(`
    const [tlsCaFile, ...servers] = args;
    const client = new Redlock(servers, { tlsCaFile, worker: false });
    await client.acquire('connected');
    await new Promise((resolve) => setTimeout(() => setImmediate(resolve), 100));
    const granted = client.acquire('blocked', { ttl: 60000 });
    await new Promise(process.nextTick);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 150);
    await granted;
    process.exit();`, args).end();
  assert.equal(ended.status, 0, ended.stderr);
  await until(async () => await count(servers, 'blocked') <= 1);
});

it('an exit releases a lock that was granted while the library sent other requests', async () => {
  await Promise.all(servers.map((server) => server.ask('SET', 'taken', 'other', 'PX', 60000)));
  const ended = await javascript(`
    const [tlsCaFile, ...servers] = args;
    const client = new Redlock(servers, { tlsCaFile, worker: false });
    await client.acquire('connected too');
    await new Promise((resolve) => setTimeout(() => setImmediate(resolve), 100));
    client.acquire('taken'); // Its refusals are read with the other's grants, and it joins the queue.
    const granted = client.acquire('beside', { ttl: 60000 });
    await new Promise(process.nextTick);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
    await granted;
    process.exit();`, args).end();
  assert.equal(ended.status, 0, ended.stderr);
  await until(async () => await count(servers, 'beside') <= 1);
});

/** A program that holds a lock, and exits after its frozen servers have got several requests. */
async function exitWhileFrozen(t, name) {
  const program = javascript(`
    const [tlsCaFile, ...servers] = args;
    const client = new Redlock(servers, { tlsCaFile, worker: true, nodeTimeout: 2000 });
    await client.acquire('${name}', { ttl: 60000 });
    process.once('SIGUSR2', async () => {
      for (let i = 0; i < 5; i++) {
        client.peek('other').catch(() => {});
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
      console.log('exiting');
      process.exit();
    });
    console.log('held');`, args);
  await program.waitForOutput('held');
  t.after(thaw);
  for (const server of servers) server.freeze();
  program.child.kill('SIGUSR2');
  await program.waitForOutput('exiting');
  return program;
}

function thaw() {
  for (const server of servers) server.thaw();
}

describe('with the client in a thread, an exit', () => {
  it('releases locks on servers that are behind with their requests', async (t) => {
    const program = await exitWhileFrozen(t, 'behind');
    await sleep(100);
    thaw();
    assert.equal((await program.end()).status, 0);
    await until(async () => await count(servers, 'behind') === 0);
  });

  it('does not hang if the servers do', { timeout: 30000 }, async (t) => {
    const program = await exitWhileFrozen(t, 'hung');
    assert.equal((await program.end()).status, 0);
  });
});
