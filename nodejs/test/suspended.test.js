'use strict';
// Clocks of two threads: what a client in a worker thread says of its locks holds here, too.

const assert = require('node:assert/strict');
const path = require('node:path');
const { before, it } = require('node:test');
const { javascript, startServers, urlsOf } = require('./support.js');

const folder = path.dirname(require.resolve(process.env.REDLOCK_PACKAGE ?? '../../build/nodejs'));

let servers;
before(async () => { servers = await startServers(3); });

// The machine sleeps for `asleep` milliseconds, as the package sees it that is loaded after this.
const suspends = `
    const os = require('node:os');
    const { uptime } = os;
    const { now } = Date;
    let asleep = 0;
    os.uptime = () => uptime() + asleep / 1000;
    Date.now = () => now() + asleep;
    for (const file of Object.keys(require.cache)) delete require.cache[file];`;

const play = async (text, ...args) => {
  const { status, stdout, stderr } =
    await javascript(text, [urlsOf(servers).join(), folder, ...args]).end();
  assert.deepEqual([status, stderr], [0, '']);
  return stdout.split('\n');
};

it('a machine that was suspended ends the leases of before, and has new ones', async () => {
  const lines = await play(`
    ${suspends}
    const { Redlock: Here } = require(args[1]);
    const say = (lock) => console.log(lock.held, lock.signal.aborted);

    const before = new Here(args[0], { worker: true });
    const old = [await new Here(args[0], { worker: false }).acquire('a'), await before.acquire('b')];
    old.forEach(say);
    asleep = 3600000;
    old.forEach(say);
    const after = [new Here(args[0], { worker: false }), new Here(args[0], { worker: true })];
    for (const [i, client] of after.entries()) say(await client.acquire('new ' + i));
    process.exit();`);
  assert.deepEqual(lines, [
    'true false', 'true false', 'false true', 'false true', 'true false', 'true false',
  ]);
});

it('a program is notified of the end of its lease soon after its machine was suspended', async () => {
  const [code, ms] = (await play(`
    ${suspends}
    const client = new (require(args[1]).Redlock)(args[0], { worker: false }); // Only this thread's clocks are replaced.
    const lock = await client.acquire('d', { ttl: 60000, renew: true });
    await new Promise((resolve) => { setTimeout(resolve, 500); });
    asleep = 3600000;
    const begin = now();
    lock.signal.addEventListener('abort', () => {
      console.log(lock.signal.reason.code, now() - begin);
      process.exit();
    });`))[0].split(' ');
  assert.equal(code, 'EEXPIRED');
  assert.ok(ms < 10000, `after ${ms} ms`); // The client would renew its lease after 20 s.
});

it('a lease is no longer for a program whose clocks are replaced', async () => {
  const [validity] = await play(`
    const fakes = require(args[2]);
    const { scope, load } = fakes.context();
    fakes.fake(scope, { nextTick: true });
    const client = new (load(args[1] + '/index.js').Redlock)(args[0], { worker: true });
    const lock = await client.acquire('c', { ttl: 5000 });
    console.log(lock.validity);
    await lock.release();
    await client.close();`, require.resolve('./fake_timers.js'));
  assert.ok(validity > 0 && validity <= 5000, validity);
});
