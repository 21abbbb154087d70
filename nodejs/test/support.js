'use strict';
// What the tests share: the package, servers that a test can hurt, and other programs.
//
//   REDLOCK_PACKAGE  folder of the package; default: build/nodejs
//   TEST_PORT        the servers of a file listen here, and on the next free ports
//   TEST_WORKER      if it is set, clients run in worker threads

const assert = require('node:assert/strict');
const fs = require('node:fs');
const net = require('node:net');
const os = require('node:os');
const path = require('node:path');
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');

// The settings of this machine are not for tests.
process.env.REDLOCK_CONFIG = '/dev/null';
delete process.env.REDLOCK_NODES;

const root = path.resolve(__dirname, '../..');
const folder = path.resolve(process.env.REDLOCK_PACKAGE ?? path.join(root, 'build/nodejs'));
const { Redlock } = require(folder);
const place = fs.mkdtempSync(path.join(os.tmpdir(), 'rl-node-'));

const children = new Set();
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL');
  fs.rmSync(place, { recursive: true, force: true });
});
for (const [signal, number] of [['SIGINT', 2], ['SIGTERM', 15]])
  process.once(signal, () => process.exit(128 + number));

/** Wait for it; fail if it does not come. */
async function until(condition, limit = 30000) {
  const end = Date.now() + limit;
  for (;;) {
    const answer = await condition();
    if (answer) return answer;
    assert.ok(Date.now() < end, `this did not come in time: ${condition}`);
    await sleep(10);
  }
}

/** Keep the event loop from turning, without using a processor. */
const block = (ms) => { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms); };

/** A process that ends with this one, even if that is killed. */
function start(command, stdio, environment = {}) {
  const env = { ...process.env, ...environment };
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...command], { stdio, env });
  children.add(child);
  child.once('exit', () => children.delete(child));
  return child;
}

// ---- Servers ----

/**
 * Reads one answer of a server from @text, at @at. Returns it and where the next one begins; or
 * nothing, if it is not whole.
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

let port = Number(process.env.TEST_PORT ?? 24700 + (process.pid % 50) * 10);
let servers = 0;

/** Data in memory alone. It votes at once, as if it had been there for longer than any lease. */
class Server {
  /**
   * @param lines of its configuration, with PORT for its port. The tests have a user of their own
   * there.
   */
  static async start(...lines) {
    const server = await Server.startUnused(...lines);
    await server.vote();
    return server;
  }

  /** As start(), but the server is subject to the restart guard. */
  static async startUnused(...lines) {
    const server = new Server();
    server.path = path.join(place, `server-${++servers}`);
    server.lines = lines;
    do {
      server.port = port++;
    } while (!await server.run());
    return server;
  }

  get address() { return `127.0.0.1:${this.port}`; }
  get url() { return `redis://${this.address}`; }

  /** Returns false if another program has the port. */
  async run() {
    const configuration = [
      `port ${this.port}`, 'bind 127.0.0.1', `unixsocket ${this.path}`, 'save ""', `dir ${place}`,
      'user keeper on nopass ~* &* +@all',
      ...this.lines.map((line) => line.replace('PORT', this.port)),
    ];
    this.process = start(['redis-server', '-'], ['pipe', 'ignore', 'ignore']);
    this.process.stdin.end(configuration.join('\n'));
    this.process.unref();
    await until(async () => this.isGone || await this.ask('PING').catch(() => false));
    return !this.isGone;
  }

  get isGone() { return this.process.exitCode !== null || this.process.signalCode !== null; }

  async ask(...words) {
    const socket = net.connect(this.path);
    try {
      for (const command of [['AUTH', 'keeper', 'any'], words]) {
        const encoded = command.map((word) => `$${Buffer.byteLength(String(word))}\r\n${word}\r\n`);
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

  async vote(format = '%s') {
    const [, run] = /run_id:(\w+)/.exec(await this.ask('INFO', 'server'));
    await this.ask(
      'SET', format.replace('%s', 'redlock:incarnation').replace('%%', '%'), `${run}:1:0`);
  }

  freeze() { this.process.kill('SIGSTOP'); }
  thaw() { this.process.kill('SIGCONT'); }

  async kill() {
    if (this.isGone) return;
    this.process.ref();
    const ended = once(this.process, 'exit');
    this.process.kill('SIGKILL');
    await ended;
  }

  /** The server has lost its data, and does not vote at first. */
  async restart() {
    await this.kill();
    await until(() => this.run());
  }
}

/** For describe(): its tests run at the same time, and one that hangs is told. */
const together = { concurrency: true, timeout: 90000 };

const clients = new WeakMap(); // Of a test.

/** A client for one test. */
function clientOf(t, servers, options) {
  const worker = process.env.TEST_WORKER !== undefined;
  const client =
    new Redlock(servers[0] instanceof Server ? urlsOf(servers) : servers, { worker, ...options });
  t.after(() => client.close());
  clients.set(t, [...clients.get(t) ?? [], client]);
  return client;
}

const startServers = (count, ...lines) =>
  Promise.all(Array.from({ length: count }, () => Server.start(...lines)));
const urlsOf = (list) => list.map((server) => server.url);
/** Servers for one test. When they end, no client asks for them any more. */
async function serversOf(t, many, ...lines) {
  const list = await startServers(many, ...lines);
  t.after(async () => {
    for (const server of list) server.thaw();
    await Promise.all((clients.get(t) ?? []).map((client) => client.close()));
    await Promise.all(list.map((server) => server.kill()));
  });
  return list;
}

/** How many of them have this key? */
const count = async (list, key) =>
  (await Promise.all(list.map((server) => server.ask('EXISTS', key)))).reduce((a, b) => a + b);

/** Wait until no server has this key. It gets a TTL that outlasts the wait, so it cannot expire. */
const released = (list, key) => until(async () =>
  !(await Promise.all(list.map((server) => server.ask('EXPIRE', key, 60)))).includes(1));

/** Wait until so many clients are in the queue for this lock, at a majority of the servers. */
const queued = (list, name, many) => until(async () => {
  const lengths = await Promise.all(list.map((server) => server.ask('ZCARD', `${name}:line`)));
  return lengths.filter((length) => length >= many).length > list.length / 2;
});

// ---- Programs ----

/** Another program: what it has written, and its end. */
class Program {
  said = '';
  complained = '';

  constructor(command, environment) {
    this.child = start(command, ['pipe', 'pipe', 'pipe'], environment);
    this.child.stdout.on('data', (chunk) => { this.said += chunk; });
    this.child.stderr.on('data', (chunk) => { this.complained += chunk; });
    this.ended = once(this.child, 'close').then(([status, signal]) => signal ?? status);
  }

  async says(words) {
    await until(() => this.said.includes(words) || this.child.exitCode !== null);
  }
  async end() {
    return { status: await this.ended, said: this.said.trim(), complained: this.complained };
  }
}

/** A program in JavaScript that has the package, its @words, and await. */
function javascript(text, words = [], environment = {}) {
  const whole = `const { Redlock, RedlockError } = require(${JSON.stringify(folder)});
    const words = process.argv.slice(1);
    (async () => { ${text} })();`;
  return new Program([process.execPath, '-e', whole, '--', ...words], environment);
}

module.exports = {
  ...require(folder), Server, startServers, serversOf, urlsOf, clientOf, count, queued, until,
  released, block, sleep, together, javascript, place, folder,
};
