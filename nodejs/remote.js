'use strict';
// A proxy with the interface of client.js. The real client runs in a worker thread (worker.js), where it renews leases
// even while this thread is busy.
//
// Every client is opened in this thread, so that the constructor can throw, and reads each file only once. Before it
// connects, a copy of its state is offered to the worker thread. The original is kept until that thread has accepted
// the copy, and takes over if it does not.
//
// All operations pass through the worker thread, not only renewals. Node.js cannot share a connection between threads,
// and new connections that are opened only when this thread is blocked could fail on servers that are healthy.

const {
  crypto: { randomBytes }, util: { types: { isUint8Array } }, worker_threads: { MessageChannel, receiveMessageOnPort },
} = require('./builtins.js');
const { OFFERED, RUNNING, ENDED, Outbox, readItems, readSettings } = require('./channel.js');
const local = require('./client.js');
const { clock, now, setImmediate } = require('./clock.js');
const { askFor } = require('./credentials.js');
const { warn } = require('./errors.js');
const { checkEntry } = require('./stack.js');
const { Table } = require('./table.js');
const { join } = require('./thread.js');
const { checkIdentity } = require('./tls.js');

// The longest that this thread waits for the worker thread. The library limits the wait for the servers, but with many locks or on a
// busy machine, the thread can need seconds to send the releases.
const WAIT_MS = 5000;

const warned = new Set();

function warnOfMainThread(why) {
  if (warned.has(why)) return;
  warned.add(why);
  warn(`leases are renewed on the main thread, and expire if it is blocked (set worker: false to accept that), because ${why}`);
}

/** Commands are sent later, and the program may reuse its arrays before that. */
function copyOf(value) {
  if (typeof value === 'string') return value;
  if (Array.isArray(value)) return Array.from(value, copyOf);
  return isUint8Array(value) ? new Uint8Array(value) : value;
}

/** Returns options that can be sent. The library needs only the type of a function, or of an object, which it rejects. */
function sendable(options) {
  const copy = {};
  for (const name of Object.keys(options)) {
    const value = options[name];
    if (name === 'signal') continue;
    if (typeof value === 'function') copy[name] = { isFunction: true };
    else if (typeof value !== 'object' || value === null) copy[name] = value;
    else if (isUint8Array(value)) copy[name] = copyOf(value);
    else copy[name] = Array.isArray(value) ? [] : {};
  }
  return copy;
}

/** A message is made of the outermost context's arrays and objects, which Jest does not accept as equal to those of a test. */
const ownList = (list) => list && Array.from(list, (each) => ({ ...each }));
const ownReason = (why) => why && { ...why, servers: ownList(why.servers), lists: ownList(why.lists) };

class Client {
  warning;
  #options;
  #port;
  #outbox;
  #thread;
  #spare; // Until the worker thread has started the client: the original, and the commands that it has missed.
  #leases = new Table(); // The cached state of each lease.
  #events = [];
  #released; // The ID of the last 'released' event. The worker thread has dropped that lease.
  #isClosed = false; // Once this is set, no lock counts as held, whatever the worker thread has reported.
  #isOver = false; // Whether the worker thread has sent its last message.
  #phase = new Int32Array(new SharedArrayBuffer(4));

  /** Throws an Error with the reason if @original cannot move to the worker thread. */
  constructor(original, options) {
    const saved = original.save(), { port1, port2 } = new MessageChannel();
    const offer = {
      port: port2, phase: this.#phase, saved, settings: readSettings(saved.sockets.tls.isOpen),
      hasCredentials: options.credentials !== undefined, hasCheck: Boolean(options.tls?.checkServerIdentity),
    };
    // DNS needs the thread pool, and Node.js aborts if that cannot start. So under a limit on threads, the pool must come first.
    if (saved.sockets.postponed.some(({ conn }) => !conn)) randomBytes(1, () => {});
    try {
      this.#thread = join(offer, [port2, saved.memory.buffer], options.worker, (why) => this.#stopped(why));
    } catch (error) {
      port1.close();
      throw error;
    }
    this.warning = original.warning;
    this.report = original.report;
    this.#options = options;
    this.#spare = { original, commands: [] };
    this.#outbox = new Outbox(port1);
    this.#port = port1.on('message', (items) => {
      this.#take(items);
      this.#deliver();
    });
    port1.unref();
    if (this.#thread.isLimited) { // The next client may need the address space of the original.
      Atomics.wait(this.#phase, 0, OFFERED, WAIT_MS);
      this.#receive();
    }
  }

  // ---- If the worker thread fails ----

  /** Handles the exit of the worker thread, which is an error unless it has sent its final event. */
  #stopped(why) {
    const text = `the worker thread has stopped: ${why}`;
    this.#receive();
    if (this.#spare && this.#withdraw()) this.#takeItem('refused', text);
    else this.#takeItem('broken', undefined, { code: 'EFAULT', text, servers: [] });
    Atomics.store(this.#phase, 0, ENDED);
    this.#deliver();
  }

  /** Returns true if the worker thread has not started the client, and makes sure that it will not. */
  #withdraw() { return Atomics.compareExchange(this.#phase, 0, OFFERED, ENDED) !== RUNNING; }

  /** Runs the original after all. From now on, the methods of this object are those of the original. */
  #fallBack(why) {
    const { original, commands } = this.#spare;
    this.#spare = undefined;
    for (const name of Object.getOwnPropertyNames(local.Client.prototype)) {
      if (name !== 'constructor') this[name] = original[name].bind(original);
    }
    warnOfMainThread(why);
    original.start();
    for (const [name, ...values] of commands) original[name](...values);
  }

  // ---- What the worker thread reports ----

  #take(items) { readItems(items, this.#takeItem.bind(this)); }

  /** Any word that is not handled here or in #deliver() is an event of client.js. */
  #takeItem(word, id, a, b, c, d, e) {
    if (this.#isOver) return;
    if (word === 'lease') {
      this.#leases.set(id, {
        until: a, renewal: b, fence: c, permit: d, token: e, ending: undefined, isDisclosed: false,
      });
    } else if (word === 'until') {
      if (this.#leases.has(id)) Object.assign(this.#leases.get(id), { until: a, ending: b });
    } else if (word === 'started') {
      this.#spare = undefined;
    } else {
      this.#events.push({ word, id, a, b, c });
      if (word === 'refused' || word === 'closed' || word === 'broken') this.#end();
    }
  }

  #end() {
    this.#isOver = true;
    this.#port.close();
    this.#thread.leave();
  }

  #deliver() {
    for (const { word, id, a, b, c } of this.#events.splice(0)) {
      if (word === 'released') this.#released = id;
      if (word === 'ask') this.#answer(id, a, b, c);
      else if (word === 'refused') this.#fallBack(id);
      else this.report(id, word, ownReason(a), typeof b === 'object' ? { ...b } : b);
    }
  }

  async #answer(question, what, server, certificate) {
    const { credentials, tls } = this.#options;
    const answer = what === 'credentials' ? await askFor(credentials, server) : checkIdentity(tls, server, certificate);
    this.#outbox.add('answer', question, answer);
  }

  // Reads the messages that have queued up while this thread was busy. Leases are updated now, and events delivered
  // later.
  #receive() {
    checkEntry(); // A stack overflow further down would lose a message.
    for (let message; (message = receiveMessageOnPort(this.#port)) !== undefined;) {
      if (this.#events.length === 0) setImmediate(() => this.#deliver());
      this.#take(message.message);
    }
  }

  #lease(id) {
    if (this.#isClosed) return undefined;
    this.#receive();
    return this.#leases.get(id);
  }

  // Checks the clock, because a lease expires before the worker thread can report that.
  #valid(id) { return this.held(id) ? this.#leases.get(id) : undefined; }

  // ---- The interface of client.js ----

  #post(name, id, a, b, c, d) {
    this.#spare?.commands.push([name, id, a, b, c, d]);
    this.#outbox.add(name, id, a, b, c, d);
  }

  begin(id, what, names, options, scope) { this.#post('begin', id, what, copyOf(names), sendable(options), scope); }
  act(id, what) { this.#post('act', id, what); }
  cancel(id) { this.#post('cancel', id); }
  confirm(id) { this.#post('confirm', id); }
  forsake(id) { this.#post('forsake', id); }
  outlast(id) { this.#post('outlast', id); }
  drop(id) {
    this.#leases.delete(id);
    if (id !== this.#released) this.#outbox.add('drop', id);
    this.#released = undefined;
  }
  held(id) { return (this.#lease(id)?.until ?? 0) > clock(); }
  ending(id) {
    if (this.held(id)) return undefined;
    return this.#isClosed ? 'ECLOSED' : this.#leases.get(id)?.ending ?? 'EEXPIRED';
  }
  validity(id) { return Math.max(0, Math.floor((this.#lease(id)?.until ?? 0) - clock())); }
  renewal(id) { return this.#leases.get(id)?.renewal ?? 0; }
  fence(id) { return this.#valid(id)?.fence ?? 0; }
  permit(id) { return this.#valid(id)?.permit ?? -1; }
  /**
   * The library learns of the read before the release, because messages are ordered and a released lock never calls
   * this.
   */
  token(id) {
    const lease = this.#valid(id);
    if (lease && !lease.isDisclosed) {
      this.#post('token', id);
      lease.isDisclosed = true;
    }
    return lease?.token;
  }
  peek(id, name) { this.#post('peek', id, copyOf(name)); }
  metrics(id, label) { this.#post('metrics', id, label); }
  drain(id) { this.#post('drain', id); }
  setNodes(id, servers) {
    this.#outbox.add('settings', undefined, readSettings(true));
    this.#post('setNodes', id, servers);
  }
  leaveNodes(id) { this.#post('leaveNodes', id); }
  close() {
    this.#isClosed = true;
    this.#post('close');
  }

  closeNow() {
    if (this.#withdraw()) return;
    this.#post('endScopes');
    this.close();
    this.#outbox.flush();
  }

  /**
   * Call this after closeNow(). The worker thread ends with this process, so wait until its client is closed. Sending the releases
   * is not enough: a server that fails to write an earlier reply drops the requests that it has not read.
   * @param since when the exit began, so that all clients share one time limit.
   */
  awaitEnd(since) { Atomics.wait(this.#phase, 0, RUNNING, since + WAIT_MS - now()); }
}

/** Opens a client, in the worker thread if the options and the process allow that. Throws { code, text }. */
function openClient(servers, options, report) {
  const client = new local.Client(options, report);
  client.open(servers, options);
  try {
    if (options.worker !== false) return new Client(client, options);
  } catch (error) {
    if (options.worker) throw error.text ? error : { code: 'EUNSUPPORTED', text: `option worker: ${error.message}` };
    warnOfMainThread(error.text ?? error.message);
  }
  client.start();
  return client;
}

module.exports = { openClient };
