'use strict';
// A client of the chaos in JavaScript, with the habits of client.c. worker.c says what its journal
// means.
//
//   node client.js --log FILE [--store SOCKET] --prefix P --seed N --max-ttl MS [--pauses] [--thread]
//                  [--one HOLD-MS,THINK-MS [--fence]] URL...
//
// REDLOCK_PACKAGE is the folder of the package. CHAOS_SLEPT_US is for how long the machine was
// suspended: the clock of all journals counts that, and the clock of Node.js does not.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const net = require('node:net');
const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const { parseArgs } = require('node:util');
const { Redlock } = require(process.env.REDLOCK_PACKAGE);

const BEAT_MS = 20;
const STALE_ONE_IN = 8;
const WAITS = { 'for ever': () => Infinity, 'some time': () => 200 + draw(3000) };

const text = { type: 'string' }, flag = { type: 'boolean', default: false };
const { values: options, positionals: urls } = parseArgs({
  allowPositionals: true,
  options: {
    log: text, store: text, prefix: text, seed: text, 'max-ttl': text,
    pauses: flag, thread: flag, one: text, fence: flag,
  },
});

let random = Number(options.seed) + 1;
/** A number below @below; the same ones for the same seed. */
function draw(below) {
  random = Math.imul(random, 48271) >>> 1;
  return random % Math.max(below, 1);
}

// ---- What others read ----

const slept = BigInt(process.env.CHAOS_SLEPT_US ?? 0);
const now = () => Number(process.hrtime.bigint() / 1000n + slept);

const journal = fs.openSync(options.log, 'a');
/** One write() for each line, so that a process that is killed leaves whole lines. */
const say = (at, line) => fs.writeSync(journal, `${at} ${line}\n`);

/** The guarded store answers one question after the other. */
class Store {
  #socket = net.connect(options.store);
  #last = Promise.resolve();

  ask(line) {
    this.#last = this.#last.then(async () => {
      this.#socket.write(`${line}\n`);
      const [answer] = await once(this.#socket, 'data');
      return String(answer).trim().split(' ');
    });
    return this.#last;
  }
  end() { this.#socket.destroy(); }
}

// ---- A worker ----

const leaving = new AbortController();
const codeOf = ({ code, name }) => name === 'RedlockError' ? `REDLOCK_${code}` : name;

class Worker {
  #until = 0;
  #old = 0; // The last fencing token.

  constructor(number, habit, client, store) {
    Object.assign(this, { number, habit, client, store });
    this.resource = options.prefix + habit.resource;
  }

  #say(word, details = '', at = now()) {
    say(at, `${word} ${this.number} ${this.resource} ${details}`);
  }

  async #write(token, kind) {
    if (!this.store) return;
    const at = now();
    const question = `${this.resource} ${token} ${process.pid}/${this.number}`;
    const [answer, highest = 0] = await this.store.ask(question);
    this.#say('write', `token=${token} answer=${answer} highest=${highest} kind=${kind}`, at);
  }

  async live() {
    for (;;) {
      await sleep((this.habit.steady ? 0 : 5) + draw(this.habit.think_ms));
      if (leaving.signal.aborted) return;
      // A client that has slept through the end of its lease, and does not look.
      if (this.#old && draw(STALE_ONE_IN) === 0) await this.#write(this.#old, 'stale');
      this.#old = 0;
      const lock = await this.#acquire();
      if (lock) await this.#hold(lock);
    }
  }

  async #acquire() {
    const { ttl_ms: ttl, wait_ms: habit, fence, renew } = this.habit;
    const wait = WAITS[habit]?.() ?? habit;
    this.#say('try', `wait=${wait === Infinity ? -1 : wait}`);
    try {
      return await this.client.acquire(this.resource,
        { ttl, wait, fence, renew: renew === 'by itself', signal: leaving.signal });
    } catch (error) {
      this.#say('ended', `status=${codeOf(error)}`);
      return undefined;
    }
  }

  // Never later than the end: the clock is read first.
  #isLonger(lock, at) {
    const until = at + lock.validity * 1000;
    if (until <= this.#until + 2000) return false;
    this.#until = until;
    return true;
  }

  #enough() {
    const { steady, hold_ms: hold, renew, ttl_ms: ttl } = this.habit;
    return now() + 1000 * (steady ? hold : renew && draw(3) === 0 ? ttl : draw(hold));
  }

  async #hold(lock) {
    const enough = this.#enough(), { fence } = lock, begin = now();
    this.#until = 0;
    this.#isLonger(lock, begin);
    // The package does not say whose votes these were, nor whether another lock of this client has
    // handed the lease over.
    this.#say('won', `until=${this.#until} fence=${fence} nodes=0 attempts=0 way=node.js`, begin);
    this.#old = fence;
    if (this.habit.steady) await sleep(this.habit.hold_ms);
    for (;;) {
      const at = now();
      if (!lock.held) {
        assert.ok(lock.signal.aborted, 'the lease is over, and the signal does not say so');
        this.#say('lost', `status=${codeOf(lock.signal.reason)}`, at);
        return;
      }
      if (this.#isLonger(lock, at)) this.#say('held', `until=${this.#until} nodes=0`, at);
      this.#say('act', '', at);
      if (fence) await this.#write(fence, 'holder');
      if (at >= enough || leaving.signal.aborted) break;
      if (this.habit.renew === 'by hand' && lock.validity < this.habit.ttl_ms / 2)
        lock.extend().catch(() => {});
      await sleep(BEAT_MS);
    }
    this.#say('release');
    const status = await lock.release().then(() => 'REDLOCK_OK', codeOf);
    this.#say('released', `status=${status}`);
  }
}

async function main() {
  const ttl = Number(options['max-ttl']);
  const client = new Redlock(urls, {
    ttl, maxTtl: ttl, reconnectMax: 500, clientName: 'chaos', waitInPauses: options.pauses,
    worker: options.thread,
  });
  const store = options.store && new Store();
  const [hold, think] = options.one?.split(',').map(Number) ?? [];
  const one = {
    resource: 'one', ttl_ms: ttl, wait_ms: 'for ever', steady: true, fence: options.fence,
    hold_ms: hold, think_ms: think,
  };
  const habits = options.one ? [one] : require('./workloads.json');
  process.on('SIGTERM', () => leaving.abort());
  const workers = habits.map((habit, number) => new Worker(number, habit, client, store));
  await Promise.all(workers.map((worker) => worker.live()));
  await client.close();
  store?.end();
  say(now(), 'bye');
}

main();
