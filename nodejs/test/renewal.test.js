'use strict';
// Renewal by default: which locks get it, and when it stops.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { before, describe, it } = require('node:test');
const { count, javascript, released, startServers, tempDir, urlsOf } = require('./support.js');

let servers, environment;
before(async () => {
  servers = await startServers(1);
  // Unlike an option, the TTL in this file is not a choice of the program.
  environment = { REDLOCK_NODES: urlsOf(servers).join(), REDLOCK_CONFIG: path.join(tempDir, 'short.conf') };
  fs.writeFileSync(environment.REDLOCK_CONFIG, 'ttl = 2s\nnode-timeout = 1s\n');
});

async function play(text, ...args) {
  const { status, stdout, stderr } = await javascript(`
    const { setTimeout: sleep } = require('node:timers/promises');
    ${text}`, args, environment).end();
  assert.equal(status, 0, stderr);
  return { stdout, stderr };
}

describe('renewal', { concurrency: 3, timeout: 80000 }, () => {
  it('goes on while execSync() blocks a program that sets no option', async () => {
    assert.deepEqual(await play(`
      const lock = await new Redlock().acquire('bare');
      await new Redlock().using('scope', () => require('node:child_process').execSync('sleep 3'));
      console.log(lock.held);
      await lock.release();`), { stdout: 'true', stderr: '' });
  });

  for (const worker of [undefined, false]) {
    const open = `const client = new Redlock({ worker: ${worker} }), name = (text) => text + ' ${worker}';`;

    it(`is the default unless the program has chosen expiry (worker: ${worker})`, async () => {
      const { stdout } = await play(`${open}
        const chosen = new Redlock({ worker: ${worker}, ttl: 2000 });
        const locks = await Promise.all([
          client.acquire(name('default')), client.acquire(name('ttl'), { ttl: 2000 }), client.acquire(name('off'), { renew: false }),
          client.acquire(name('token'), { token: 'own' }), chosen.acquire(name('ttl of the client')),
        ]);
        await chosen.using(name('kept'), { keep: true }, () => sleep(3000));
        console.log(locks.map(({ held }) => held).join());`);
      assert.equal(stdout, 'true,false,false,false,false');
    });

    it(`by default lets a script exit, but not before its calls have finished (worker: ${worker})`, async () => {
      assert.deepEqual(await play(`${open}
        const [lock, other] = await Promise.all([client.acquire(name('script')), client.acquire(name('other'))]);
        await lock.extend();
        await other.release();
        process.on('exit', () => console.log('exit'));`), { stdout: 'exit', stderr: '' });
      await released(servers, `script ${worker}`);
    });

    it(`by default stops for a lock that the program has dropped (worker: ${worker})`, async () => {
      const { stdout, stderr } = await play(`${open}
        require('node:v8').setFlagsFromString('--expose-gc');
        const collect = require('node:vm').runInNewContext('gc');
        const take = async (text, options, use = () => {}) => use(await client.acquire(name(text), options));
        const kept = [await take('lock', {}, (lock) => lock), await take('signal', {}, (lock) => lock.signal)];
        await take('listener', {}, (lock) => { lock.signal.onabort = () => {}; });
        await take('asked', { renew: true });
        await take('dropped');
        while (await client.peek(name('dropped'))) await sleep(200).then(() => collect());
        await sleep(1000);
        for (const text of ['lock', 'signal', 'listener', 'asked']) console.log(Boolean(await client.peek(name(text))));
        process.exit(kept.length - 2);`);
      assert.equal(stdout, 'true\ntrue\ntrue\ntrue');
      assert.deepEqual(stderr.match(/lock '.*': it was garbage-collected/g), [`lock 'dropped ${worker}': it was garbage-collected`]);
      assert.equal(await count(servers, `dropped ${worker}`), 0);
    });
  }
});
