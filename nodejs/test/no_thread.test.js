'use strict';
// Processes in which the worker thread cannot start, stops, or could be in the way.

const assert = require('node:assert/strict');
const { before, it } = require('node:test');
const { Program, folder, released, startServers, urlsOf } = require('./support.js');

let servers;
before(async () => { servers = await startServers(1); });

const WARNING = /^leases are renewed on the main thread, .*worker: false.* because /;
const hasFlag = (flag) => process.allowedNodeEnvironmentFlags.has(flag);

/** Runs a program whose variable `open` creates clients, and returns its output with one line for each warning. */
async function play({ wrapper = [], flags = [], setup = '' }, text) {
  const source = `${setup}
    process.on('warning', ({ name, message }) => name === 'RedlockWarning' && console.log(message));
    const { Redlock } = require(${JSON.stringify(folder)});
    const open = (options) => new Redlock('${urlsOf(servers)}', { connectTimeout: 30000, nodeTimeout: 30000, ...options });
    (async () => { ${text} })();`;
  const { status, stdout, stderr } = await new Program([...wrapper, process.execPath, ...flags, '-e', source]).end();
  assert.equal(status, 0, stderr);
  return stdout.split('\n');
}

/** Two clients renew their leases, with one warning, and the exit releases their locks. */
async function fallsBack(circumstances, reason) {
  const lines = await play(circumstances, `
    const options = { ttl: 1500, renew: true };
    const locks = await Promise.all([open().acquire('first', options), open().acquire('second', { ttl: 60000 })]);
    await new Promise((resolve) => setTimeout(resolve, 2000));
    console.log(locks[0].held);
    process.exit();`);
  assert.match(lines[0], WARNING);
  assert.match(lines[0], reason);
  assert.deepEqual(lines.slice(1), ['true']);
  await released(servers, 'second');
}

it('the thread leaves standard output blocking, so that a synchronous write to a slow pipe is complete', async () => {
  const wrapper = ['sh', '-c', '"$@" | (sleep 1; wc -c)', 'sh'];
  const lines = await play({ wrapper }, `
    await open().using('piped', () => require('node:fs').writeSync(1, Buffer.alloc(1000000)));`);
  assert.deepEqual(lines, ['1000000']);
});

/** @param body of the constructor of a Worker. */
const withWorker = (body) => ({
  setup: `const threads = require('node:worker_threads');
    threads.Worker = class extends threads.Worker { constructor(source, options) { ${body} } };`,
});

it('a client works if the system refuses a thread', () => fallsBack(withWorker('throw new Error("EAGAIN");'), /EAGAIN/));

it('a client works if the thread fails while it starts', () =>
  fallsBack(withWorker('super("throw new Error(\'EMFILE\')", options);'), /EMFILE/));

it('a client works if the thread has no memory for it', () => fallsBack(withWorker(`
  super('{ const { Instance } = WebAssembly; WebAssembly.Instance = function (module, imports) {' +
    'if (imports.host) throw new RangeError(); return new Instance(module, imports); } }' + source, options);`), /address space/));

it('the time that the thread needs to start does not count against the servers', async () => {
  const slow = withWorker('super("Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3500);" + source, options);');
  assert.deepEqual(await play(slow, `
    const client = open({ connectTimeout: 2000, onQuorum: (why) => why && console.log(why.message) });
    await client.using('late', { wait: 0 }, () => console.log('held'));`), ['held']);
});

const permission = ['--permission', '--experimental-permission'].find(hasFlag);
it('a client works under the permission model, unless it insists on the thread', { skip: !permission }, async () => {
  const flags = [permission, `--allow-fs-read=${folder}/*`, ...['--allow-net'].filter(hasFlag)];
  await fallsBack({ flags }, /--allow-worker/);
  const [line] = await play({ flags }, 'try { open({ worker: true }); } catch ({ code }) { console.log(code); }');
  assert.equal(line, 'EUNSUPPORTED');
  assert.deepEqual(await play({ flags: [...flags, '--allow-worker'] }, 'await open().using("allowed", () => console.log("held"));'), ['held']);
});

it('a limit on address space aborts no process that works without the thread', { skip: !hasFlag('--disable-wasm-trap-handler') }, async () => {
  const flags = ['--disable-wasm-trap-handler'];
  const work = (options) => `await open(${options}).using('limited', () => console.log('held'));`;
  for (const gigabytes of [1.5, 3, 4, 24]) {
    const wrapper = ['prlimit', `--as=${gigabytes * 10 ** 9}`, '--core=0'];
    if (!await play({ wrapper, flags }, work('{ worker: false }')).catch(() => false)) continue;
    const lines = await play({ wrapper, flags }, work(''));
    assert.equal(lines.pop(), 'held');
    assert.deepEqual(lines.map((line) => WARNING.test(line)), gigabytes < 24 ? [true] : []);
  }
});

it('the locks are lost if the thread stops, and the next client gets a new thread', async () => {
  assert.deepEqual(await play(withWorker('super(source, options); globalThis.thread = this;'), `
    const lock = await open().acquire('stopped', { ttl: 60000 });
    const aborted = new Promise((resolve) => { lock.signal.onabort = resolve; });
    thread.terminate();
    await aborted;
    console.log(lock.signal.reason.code, lock.held);
    await open().using('next', () => console.log('held'));`), ['EFAULT false', 'held']);
});
