'use strict';
// The worker thread, which runs any number of clients: see remote.js for the other side.
//
// It runs from worker_source.js. If it needs another file, add that to the list in tools/package/npm_package.sh.

const { parentPort, workerData } = require('./builtins.js').worker_threads;
const { OFFERED, RUNNING, ENDED, Outbox, applySettings, readItems } = require('./channel.js');
const { Client } = require('./client.js');
const { clearTimeout, clock, setImmediate, setTimeout, share } = require('./clock.js');
const { Described } = require('./credentials.js');
const { compile } = require('./machine.js');
const { Table } = require('./table.js');

// The library does not report renewals, so a timer polls each lease that is being renewed. The main thread learns of a
// renewal within this fraction of the remaining validity, or within POLL_MIN_MS if that is longer.
const POLL_FRACTION = 1 / 8, POLL_MIN_MS = 4;

const { compiled, slept } = workerData;
compile(compiled);
share(slept);

/** One client, and its connection to the proxy. */
class Guest {
  #client;
  #port;
  #outbox;
  #phase;
  // For each lease: its expiry time as last sent, and its polling timer if it is renewed.
  #held = new Table();
  #questions = new Map();
  #last = 0;
  #slept = slept[0];
  #isOver = false;

  constructor(port, phase) {
    this.#port = port;
    this.#outbox = new Outbox(port);
    this.#phase = phase;
  }

  start({ saved, settings, hasCredentials, hasCheck }) {
    const options = {
      credentials: hasCredentials ? (server) => this.#credentials(server) : undefined,
      verify: hasCheck ? (host, certificate) => this.#ask('identity', host, certificate) : undefined,
    };
    try {
      applySettings(settings);
      this.#client = new Client(options, this.#report.bind(this),
        () => this.#pollAfterSuspension(), saved);
    } catch (error) {
      this.#outbox.add('refused', error.text ?? error.message);
    }
    if (!this.#client || Atomics.compareExchange(this.#phase, 0, OFFERED, RUNNING) !== OFFERED) {
      this.#end();
      return;
    }
    this.#outbox.add('started');
    this.#outbox.flush();
    Atomics.notify(this.#phase, 0);
    const obey = this.#obey.bind(this);
    this.#port.on('message', (commands) => readItems(commands, obey));
    this.#client.start();
  }

  /** Wakes a program that waits to exit. TLS sends once in each turn of the loop, so the last requests may need another one. */
  #end() {
    this.#isOver = true;
    for (const id of this.#held.keys()) this.#forget(id);
    this.#outbox.flush();
    this.#port.close();
    setImmediate(() => {
      Atomics.store(this.#phase, 0, ENDED);
      Atomics.notify(this.#phase, 0);
    });
  }

  #obey(name, id, a, b, c, d) {
    if (this.#isOver) return;
    if (name === 'answer') {
      this.#questions.get(id)(a);
      this.#questions.delete(id);
    } else if (name === 'settings') {
      applySettings(a);
    } else {
      if (name === 'drop' || (name === 'act' && a !== 'extend')) this.#forget(id);
      this.#client[name](id, a, b, c, d);
    }
  }

  // ---- The program's callbacks, which run in its own thread ----

  #ask(...question) {
    return new Promise((resolve) => {
      this.#questions.set(++this.#last, resolve);
      this.#outbox.add('ask', this.#last, ...question);
    });
  }

  async #credentials(server) {
    const secret = await this.#ask('credentials', server);
    if (secret.why !== undefined) throw new Described(secret.why);
    return secret;
  }

  // ---- Events, and the proxy's copy of each lease ----

  #report(id, event, why, answer) {
    const client = this.#client;
    if ((event === 'acquired' || event === 'extended') && why === undefined) {
      const { until, renewal, fence, permit, token } = client.copy(id);
      const lease = { until, timer: undefined };
      this.#forget(id);
      this.#held.set(id, lease);
      this.#outbox.add('lease', id, until, renewal, fence, permit, token);
      if (renewal !== 0) this.#pollLater(id, lease, until);
    } else if (this.#held.has(id) && client.ending(id)) { // Update the copy before sending the event.
      this.#forget(id);
      this.#outbox.add('until', id, 0, client.ending(id));
    }
    this.#outbox.add(event, id, why, answer);
    if (event === 'released') client.drop(id); // This saves the proxy a message.
    if (event === 'closed' || event === 'broken') this.#end();
  }

  #poll(id) {
    const lease = this.#held.get(id), until = this.#client.expiry(id);
    if (until > lease.until) {
      lease.until = until;
      this.#outbox.add('until', id, until);
    }
    clearTimeout(lease.timer);
    this.#pollLater(id, lease, until);
  }

  #pollLater(id, lease, until) {
    // Node.js keeps a timer list for each distinct duration, so round to a power of two.
    const pause = 2 ** Math.floor(Math.log2(Math.max((until - clock()) * POLL_FRACTION, POLL_MIN_MS)));
    lease.timer = setTimeout(() => this.#poll(id), pause);
  }

  /** Timers stop while the computer is suspended, so they are all late afterwards. */
  #pollAfterSuspension() {
    if (slept[0] === this.#slept) return;
    [this.#slept] = slept;
    for (const id of this.#held.keys()) if (this.#held.get(id).timer) this.#poll(id);
  }

  #forget(id) {
    const lease = this.#held.get(id);
    if (lease === undefined) return;
    clearTimeout(lease.timer);
    this.#held.delete(id);
  }
}

parentPort.on('message', (offer) => {
  if (offer === undefined) parentPort.close();
  else new Guest(offer.port, offer.phase).start(offer);
});
