'use strict';
// Helpers for the tests: the package, servers that a test can freeze or kill, and child processes.
//
//   REDLOCK_PACKAGE  folder of the package; default: build/nodejs
//   TEST_NO_WORKER   if it is set, clients run in the main thread

const assert = require('node:assert/strict');
const dgram = require('node:dgram');
const fs = require('node:fs');
const net = require('node:net');
const os = require('node:os');
const path = require('node:path');
const { spawn } = require('node:child_process');
const { randomInt } = require('node:crypto');
const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');

// Tests must not use this machine's settings or servers.
process.env.REDLOCK_CONFIG = '/dev/null';
delete process.env.REDLOCK_NODES;

const root = path.resolve(__dirname, '../..');
const folder = path.resolve(process.env.REDLOCK_PACKAGE ?? path.join(root, 'build/nodejs'));
const { Redlock } = require(folder);
const tempDir = fs.mkdtempSync(path.join(os.tmpdir(), 'rl-node-'));

const children = new Set();
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL');
  fs.rmSync(tempDir, { recursive: true, force: true });
});
for (const [signal, number] of [['SIGINT', 2], ['SIGTERM', 15]])
  process.once(signal, () => process.exit(128 + number));

/** Wait until the condition is truthy, and return its value. Fails after @limit milliseconds. */
async function until(condition, limit = 30000) {
  const end = Date.now() + limit;
  for (;;) {
    const answer = await condition();
    if (answer) return answer;
    assert.ok(Date.now() < end, `timed out waiting for ${condition}`);
    await sleep(10);
  }
}

/** Block the event loop without using the CPU. */
const block = (ms) => { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms); };

/** Start a child process that cannot outlive this process, even after a SIGKILL. */
function start(command, stdio, environment = {}) {
  const env = { ...process.env, ...environment };
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...command], { stdio, env });
  children.add(child);
  child.once('exit', () => children.delete(child));
  return child;
}

// ---- Servers ----

/**
 * Parses one RESP reply at offset @at of @text. Returns the reply and the offset of the next one,
 * or undefined if the reply is incomplete.
 */
function parse(text, at = 0) {
  const end = text.indexOf('\r\n', at);
  if (end < 0) return undefined;
  const [kind, line] = [text[at], text.slice(at + 1, end)];
  const next = end + 2;
  if (kind === '$') {
    if (line === '-1') return [null, next];
    const last = next + Number(line);
    return last + 2 > text.length ? undefined : [text.slice(next, last), last + 2];
  }
  if (kind !== '*')
    return [kind === ':' ? Number(line) : kind === '-' ? new Error(line) : line, next];
  const list = [];
  let here = next;
  while (list.length < Number(line)) {
    const item = parse(text, here);
    if (item === undefined) return undefined;
    list.push(item[0]);
    here = item[1];
  }
  return [list, here];
}

/**
 * Picks a port between those of test/support/free_ports.py and those of outgoing connections. It
 * stays bound for UDP, so that no other test takes it while its server is down.
 */
const reservePort = () => until(async () => {
  const port = randomInt(30100, 32700);
  const socket = dgram.createSocket('udp4').unref();
  try {
    await once(socket.bind(port, '127.0.0.1'), 'listening');
    return port;
  } catch {
    socket.close();
    return undefined;
  }
});

let servers = 0;

/** An in-memory server. It votes at once, as if it had been running for longer than any lease. */
class Server {
  /** @param lines extra configuration, in which PORT stands for the server's port. */
  static async start(...lines) {
    const server = new Server();
    server.path = path.join(tempDir, `server-${++servers}`);
    server.lines = lines;
    await until(async () => {
      server.port = await reservePort();
      return server.run();
    });
    await server.voteAtOnce();
    return server;
  }

  get address() { return `127.0.0.1:${this.port}`; }
  get url() { return `redis://${this.address}`; }

  /** Returns false if another program has the port. */
  async run() {
    const configuration = [
      `port ${this.port}`, 'bind 127.0.0.1', `unixsocket ${this.path}`, 'save ""', `dir ${tempDir}`,
      'user keeper on nopass ~* &* +@all',
      ...this.lines.map((line) => line.replace('PORT', this.port)),
    ];
    this.process = start(['redis-server', '-'], ['pipe', 'ignore', 'ignore']);
    this.process.stdin.end(configuration.join('\n'));
    this.process.unref();
    await until(async () => this.hasExited || await this.ask('PING').catch(() => false));
    return !this.hasExited;
  }

  get hasExited() { return this.process.exitCode !== null || this.process.signalCode !== null; }

  /** Logs in as a separate user, so it works whatever passwords a test sets. */
  async ask(...args) {
    const socket = net.connect(this.path);
    try {
      for (const command of [['AUTH', 'keeper', 'any'], args]) {
        const encoded = command.map((arg) => `$${Buffer.byteLength(String(arg))}\r\n${arg}\r\n`);
        socket.write(`*${command.length}\r\n${encoded.join('')}`);
      }
      let text = '';
      for await (const chunk of socket) {
        text += chunk.toString('latin1');
        const first = parse(text);
        const second = first && parse(text, first[1]);
        if (second?.[0] instanceof Error) throw second[0];
        if (second) return second[0];
      }
      throw new Error('the server has closed the connection');
    } finally {
      socket.destroy();
    }
  }

  async voteAtOnce() {
    const [, run] = /run_id:(\w+)/.exec(await this.ask('INFO', 'server'));
    await this.ask('SET', 'redlock:incarnation', `${run}:1:0`);
  }

  freeze() { this.process.kill('SIGSTOP'); }
  thaw() { this.process.kill('SIGCONT'); }

  async kill() {
    if (this.hasExited) return;
    this.process.ref();
    const ended = once(this.process, 'exit');
    this.process.kill('SIGKILL');
    await ended;
  }

  /** The server comes back without its data, so it is subject to the restart guard. */
  async restart() {
    await this.kill();
    await until(() => this.run());
  }
}

/** Options for describe() that run its tests concurrently, and fail a test that hangs. */
const together = { concurrency: true, timeout: 90000 };

const clients = new WeakMap(); // Maps each test to its clients.

/** Create a client that is closed after the test. */
function clientOf(t, servers, options) {
  const worker = process.env.TEST_NO_WORKER === undefined ? undefined : false;
  const client =
    new Redlock(servers[0] instanceof Server ? urlsOf(servers) : servers, { worker, ...options });
  t.after(() => client.close());
  clients.set(t, [...clients.get(t) ?? [], client]);
  return client;
}

const startServers = (count, ...lines) =>
  Promise.all(Array.from({ length: count }, () => Server.start(...lines)));
const urlsOf = (list) => list.map((server) => server.url);
/** Start servers that are killed after the test, once the test's clients are closed. */
async function serversOf(t, count, ...lines) {
  const list = await startServers(count, ...lines);
  t.after(async () => {
    for (const server of list) server.thaw();
    await Promise.all((clients.get(t) ?? []).map((client) => client.close()));
    await Promise.all(list.map((server) => server.kill()));
  });
  return list;
}

/** Count the servers that have this key. */
const count = async (list, key) =>
  (await Promise.all(list.map((server) => server.ask('EXISTS', key)))).reduce((a, b) => a + b);

/** Wait until no server has this key. It gets a TTL that outlasts the wait, so it cannot expire. */
const released = (list, key) => until(async () =>
  !(await Promise.all(list.map((server) => server.ask('EXPIRE', key, 60)))).includes(1));

/** Wait until @waiters clients are queued for this lock on a majority of the servers. */
const queued = (list, name, waiters) => until(async () => {
  const lengths = await Promise.all(list.map((server) => server.ask('ZCARD', `${name}:line`)));
  return lengths.filter((length) => length >= waiters).length > list.length / 2;
});

// ---- Programs ----

/** A child process whose output is collected. */
class Program {
  stdout = '';
  stderr = '';

  constructor(command, environment) {
    this.child = start(command, ['pipe', 'pipe', 'pipe'], environment);
    this.child.stdout.on('data', (chunk) => { this.stdout += chunk; });
    this.child.stderr.on('data', (chunk) => { this.stderr += chunk; });
    this.ended = once(this.child, 'close').then(([status, signal]) => signal ?? status);
  }

  async waitForOutput(text) {
    await until(() => this.stdout.includes(text) || this.child.exitCode !== null);
  }
  async end() {
    return { status: await this.ended, stdout: this.stdout.trim(), stderr: this.stderr };
  }
}

/** Start a JavaScript program, which can use Redlock, RedlockError, `args` and await. */
function javascript(text, args = [], environment = {}) {
  const source = `const { Redlock, RedlockError } = require(${JSON.stringify(folder)});
    const args = process.argv.slice(1);
    (async () => { ${text} })();`;
  return new Program([process.execPath, '-e', source, '--', ...args], environment);
}

module.exports = {
  ...require(folder), Server, startServers, serversOf, urlsOf, clientOf, count, queued, until,
  released, block, sleep, together, javascript, Program, tempDir, folder,
};
