'use strict';
// Work does not run without its lock: it neither starts too late, nor goes on unaware of a release.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { block, clientOf, count, javascript, released, startServers, urlsOf } = require('./support.js');

let servers;
before(async () => { servers = await startServers(3); });

for (const generate of [function* rows() { yield 1; }, async function* stream() { yield 1; }]) {
  describe(`using() refuses the generator ${generate.name}()`, () => {
    const refusal = { code: 'EINVAL', message: /generator/ };

    it('as its work, before it acquires the lock', async (t) => {
      const name = `is ${generate.name}`;
      await assert.rejects(clientOf(t, servers).using(name, { keep: true }, generate), refusal);
      assert.equal(await count(servers, name), 0);
    });

    it('as the result of its work', async (t) => {
      const client = clientOf(t, servers), name = `returns ${generate.name}`;
      await assert.rejects(client.using(name, () => generate()), refusal);
      await assert.rejects(client.using(name, async () => generate()), refusal);
      await released(servers, name);
    });
  });
}

it('using() returns other iterators', async (t) => {
  assert.deepEqual([...await clientOf(t, servers).using('values', () => [1].values())], [1]);
});

for (const worker of [false, true]) {
  describe(`with worker: ${worker}`, () => {
    const mishaps = {
      EEXPIRED: (client, lock) => { while (lock.held) block(20); },
      ECLOSED: (client) => { client.close(); },
    };
    for (const [code, mishap] of Object.entries(mishaps)) {
      it(`work does not start after ${code}`, async (t) => {
        const client = clientOf(t, servers, { worker }), acquire = client.acquire.bind(client);
        // Stands in for other work, whose lock was granted in the same turn of the event loop.
        client.acquire = async (...given) => {
          const lock = await acquire(...given);
          mishap(client, lock);
          return lock;
        };
        let ran = false;
        const options = { ttl: code === 'EEXPIRED' ? 500 : 60000, renew: false };
        await assert.rejects(client.using(`${code} ${worker}`, options, () => { ran = true; }), { code });
        assert.ok(!ran);
      });
    }

    for (const end of ['process.exit(1)', 'throw new Error("its own")']) {
      it(`a child process that has the signal is stopped by ${end}`, async () => {
        const name = `${end} ${worker}`;
        const { status, stdout } = await javascript(`
          await new Redlock(args[0], { worker: ${worker} }).using(args[1], (signal) => new Promise(() => {
            const job = 'setTimeout(console.log, 20000, "still running")';
            require('node:child_process').spawn(process.execPath, ['-e', job], { signal, stdio: 'inherit' })
              .on('error', () => {});
            setImmediate(() => { ${end}; });
          }));`, [urlsOf(servers).join(), name]).end();
        assert.deepEqual([status, stdout], [1, '']);
        await released(servers, name);
      });
    }
  });
}
