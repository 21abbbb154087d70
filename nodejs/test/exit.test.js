'use strict';
// What a program leaves behind, however it ends: nothing.

const assert = require('node:assert/strict');
const { before, describe, it } = require('node:test');
const { count, folder, javascript, serversOf, startServers, until, urlsOf } = require('./support.js');

let servers;
let environment;
before(async () => {
  servers = await startServers(3);
  environment = { REDLOCK_NODES: urlsOf(servers).join() };
});

// No test waits for the end of such a lease.
const LONG = '{ ttl: 60000 }';
// Many programs start at once, so on a busy machine the default timeout could cause a warning.
const PATIENT = '{ connectTimeout: 60000 }';
const run = (text, ...args) =>
  javascript(`const client = new Redlock(${PATIENT}); ${text}`, args, environment);
const isFree = (name) => until(async () => await count(servers, name) === 0);

async function play(text, ...args) {
  const { status, stderr } = await run(text, ...args).end();
  assert.deepEqual([status, stderr], [0, ''], text);
}

describe('locks are released at once', { concurrency: true }, () => {
  // How it ends: its status.
  const ends = {
    'process.exit(3)': 3,
    'setImmediate(() => { throw new Error("its own"); })': 1,
    'await Promise.reject(new Error("its own"))': 1,
    'process.on("SIGTERM", () => process.exit(5)); process.kill(process.pid, "SIGTERM")': 5,
    'client.close()': 0,
    'lock.release(); process.exit()': 0,
    'lock.release().then(process.exit)': 0,
    'await lock.release(); client.using(args[0], { ttl: 60000 }, () => process.exit())': 0,
    'await lock.release(); client.using(args[0], { ttl: 60000, keep: true }, () => process.exit())': 0,
    'client.using("other", () => process.exit())': 0,
    'lock.signal.onabort = () => process.exit(1); process.exit()': 0,
    'process.on("exit", () => lock.release()); process.exit()': 0,
  };
  for (const [i, [end, status]] of Object.entries(ends).entries()) {
    it(`by ${end}`, async () => {
      const text = `const lock = await client.acquire(args[0], ${LONG}); ${end};`;
      const ended = await run(text, `end ${i}`).end();
      assert.equal(ended.status, status, ended.stderr);
      if (status === 0) assert.equal(ended.stderr, '');
      await isFree(`end ${i}`);
    });
  }

  it('at whatever moment the program ends', async () => {
    const moments = [0, 0.3, 0.6, 1, 2, 4, 8];
    await Promise.all(moments.map((ms, i) => play(`
      await client.acquire('warm ' + args[0], ${LONG})
        .then((lock) => args[0] % 2 && lock.release());
      client.acquire('moment ' + args[0], ${LONG});
      const end = performance.now() + ${ms};
      const look = () => performance.now() < end ? setImmediate(look) : process.exit();
      look();`, i)));
    for (const i of moments.keys()) {
      await isFree(`moment ${i}`);
      await isFree(`warm ${i}`);
    }
  });
});

describe('an abort listener that exits', { concurrency: true }, () => {
  for (const worker of [false, true]) {
    it(`stops neither the other listeners nor the release, with worker: ${worker}`, async () => {
      const names = [`first ${worker}`, `second ${worker}`];
      const ended = await run(`
        const work = (name, status) => new Promise((started) => {
          new Redlock({ ...${PATIENT}, worker: ${worker} }).using(name, ${LONG}, (signal, lock) => {
            signal.addEventListener('abort', () => {
              process.exit(status);
              console.log('not reached');
            });
            signal.addEventListener('abort', () => console.log(signal.reason.code, lock.held));
            started();
            return new Promise(() => {});
          });
        });
        await work(args[0], 7);
        await work(args[1], 8);
        process.exit(0);`, ...names).end();
      assert.deepEqual(ended, { status: 7, stdout: 'ECLOSED true\nECLOSED true', stderr: '' });
      for (const name of names) await isFree(name);
    });
  }
});

it('an exit waits for a worker thread that is behind with its work', async () => {
  // Once stalls[0] is set, the thread takes a second for each message, as on a busy machine.
  await play(`
    const threads = require('node:worker_threads');
    const stalls = new Int32Array(new SharedArrayBuffer(4));
    threads.Worker = class extends threads.Worker {
      constructor(source, options) {
        super(\`{
          const { parentPort, workerData: { stalls } } = require('node:worker_threads');
          parentPort.on('message', ({ port }) => port.on('message', () => Atomics.wait(stalls, 0, 1, 1000)));
          }\` + source, { ...options, workerData: { ...options.workerData, stalls } });
      }
    };
    for (const file of Object.keys(require.cache)) delete require.cache[file];
    const slow = new (require(args[0]).Redlock)(${PATIENT});
    await slow.acquire('behind', ${LONG});
    stalls[0] = 1;
    process.exit();`, folder);
  await isFree('behind');
});

describe('servers that hang do not keep a program from its end', () => {
  for (const hung of [1, 3]) {
    it(`${hung} of 3`, async (t) => {
      const own = await serversOf(t, 3);
      const ends = ['lock.release().catch(() => {})', 'client.close()'];
      const programs = ends.map((end, i) => javascript(`
        const client = new Redlock();
        const lock = await client.acquire('hung ${i}', ${LONG});
        process.once('SIGUSR2', () => { ${end}; });
        console.log('held');`, [], { REDLOCK_NODES: urlsOf(own).join() }));
      await Promise.all(programs.map((program) => program.waitForOutput('held')));
      for (const server of own.slice(0, hung)) server.freeze();
      for (const { child } of programs) child.kill('SIGUSR2');
      for (const program of programs)
        assert.deepEqual(await program.end(), { status: 0, stdout: 'held', stderr: '' });
      for (const server of own) server.thaw();
      // What was written while they hung is there.
      for (const i of ends.keys()) await until(async () => await count(own, `hung ${i}`) === 0);
    });
  }
});
