'use strict';
// A proxy with the interface of client.js. The real client runs in a worker thread (worker.js), where it renews leases
// even while this thread is busy.

const { path, worker_threads: { MessageChannel, Worker, receiveMessageOnPort } } = require('./builtins.js');
const { commonClock, setImmediate, slept } = require('./clock.js');
const local = require('./client.js');
const { askFor } = require('./credentials.js');
const { isDenied } = require('./paths.js');
const { checkEntry } = require('./stack.js');

// The longest that an exit waits for the worker thread. The library limits the wait for the servers, but with many locks or on a busy
// machine, the thread can need seconds to send the releases.
const END_MS = 5000;
const BUNDLED = 'option worker: a worker thread cannot start from a bundle: mark the package libredlock as external in your bundler, ' +
  'and deploy it in node_modules';
const NO_WORKERS = 'option worker: the permission model of Node.js denies worker threads: allow them with --allow-worker';

/**
 * Functions cannot be sent to a worker, so only their options' names are. The same goes for symbols, which no option
 * accepts.
 */
function split(options) {
  const values = {}, functions = [];
  for (const [name, value] of Object.entries(options)) {
    if (name === 'signal' || name === 'worker') continue;
    if (['function', 'symbol'].includes(typeof value)) functions.push(name);
    else values[name] = value;
  }
  return { values, functions };
}

/** Returns an error that names the option that cannot be sent to a worker. */
function cloneError(options) {
  const { port1 } = new MessageChannel();
  const isWrong = ([, value]) => {
    try {
      port1.postMessage(value);
      return false;
    } catch {
      return true;
    }
  };
  const [name] = Object.entries(options).find(isWrong) ?? ['worker'];
  port1.close();
  // The message of Node.js would quote the value.
  return { code: 'EINVAL', text: `option ${name}: its value cannot be sent to a worker thread`, servers: [] };
}

/** Functions and objects of Node.js, such as a SecureContext, cannot be cloned, or arrive empty. */
function checkTls(options = {}) {
  for (const [name, value] of Object.entries(options)) {
    if (typeof value === 'function' || (value && ['secureContext', 'signal'].includes(name))) {
      throw { code: 'EINVAL', text: `option tls.${name}: cannot be sent to a worker thread: remove either this option or worker`, servers: [] };
    }
  }
}

class Client {
  warning;
  #worker;
  #port;
  #leases = new Map(); // The cached state of each lease: fence, permit, token, expiry time, and why it was lost.
  #events = [];
  #isClosed = false; // Once this is set, no lock counts as held, whatever the worker thread has reported.
  #isOver = false; // Whether the final event, 'closed' or 'broken', has arrived.
  #ended = new Int32Array(new SharedArrayBuffer(4));

  constructor(servers, options, report) {
    // In a bundle, a worker.js beside this code would be somebody else's.
    if (module.filename === undefined) throw { code: 'EUNSUPPORTED', text: BUNDLED, servers: [] };
    checkTls(options.tls);
    this.warning = local.Client.check(servers, options);
    this.report = report;
    this.credentials = options.credentials;
    const { port1, port2 } = new MessageChannel();
    this.#port = port1;
    try {
      this.#worker = new Worker(path.join(__dirname, 'worker.js'), {
        workerData: { port: port2, servers, options: split(options), ended: this.#ended, slept }, transferList: [port2],
        // Do not preload the program's modules into this thread.
        execArgv: [], env: { ...process.env, NODE_OPTIONS: '' },
      });
    } catch (error) {
      port1.close();
      if (isDenied(error)) throw { code: 'EUNSUPPORTED', text: NO_WORKERS, servers: [] };
      throw error.name === 'DataCloneError' ? cloneError(split(options).values) : error;
    }
    this.#worker.on('error', (error) => this.#break(error.text ?? error.message));
    this.#worker.on('exit', (status) => this.#break(`it exited with status ${status}`));
    this.#port.on('message', (message) => {
      this.#take(message);
      this.#deliver();
    });
    this.#worker.unref();
    this.#port.unref();
  }

  /** Handles the exit of the worker thread, which is an error unless it has sent its final event. */
  #break(why) {
    this.#receive();
    this.#take(['event', undefined, 'broken', { code: 'EFAULT', text: `the worker thread has stopped: ${why}`, servers: [] }]);
    this.#deliver();
  }

  #post(...command) { this.#port.postMessage(command); }

  // ---- What the worker thread reports ----

  #take([kind, id, ...rest]) {
    if (this.#isOver) return;
    this.#isOver = kind === 'event' && (rest[0] === 'closed' || rest[0] === 'broken');
    if (kind === 'lease') this.#leases.set(id, { ...this.#leases.get(id), ...rest[0] });
    else this.#events.push([kind, id, ...rest]);
  }

  #deliver() {
    for (const [kind, ...values] of this.#events.splice(0)) {
      if (kind === 'event') this.report(...values);
      else this.#answer(...values);
    }
  }

  async #answer(question, server) { this.#post('answer', question, await askFor(this.credentials, server)); }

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

  begin(id, what, names, options) {
    const given = split(options);
    try {
      this.#post('begin', id, what, names, given);
    } catch {
      this.report(id, what === 'acquire' ? 'acquired' : 'extended', cloneError(given.values));
    }
  }
  act(id, what) { this.#post('act', id, what); }
  leave(id) { this.#post('leave', id); }
  cancel(id) { this.#post('cancel', id); }
  confirm(id) { this.#post('confirm', id); }
  drop(id) {
    this.#leases.delete(id);
    this.#post('drop', id);
  }
  held(id) { return (this.#lease(id)?.until ?? 0) > commonClock(); }
  ending(id) {
    if (this.held(id)) return undefined;
    return this.#isClosed ? 'ECLOSED' : this.#leases.get(id)?.ending ?? 'EEXPIRED';
  }
  validity(id) { return Math.max(0, Math.floor((this.#lease(id)?.until ?? 0) - commonClock())); }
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
  peek(id, name) { this.#post('peek', id, name); }
  metrics(id, label) { this.#post('metrics', id, label); }
  drain(id) { this.#post('drain', id); }
  setNodes(id, servers) { this.#post('setNodes', id, servers, { ...process.env }); }
  leaveNodes(id) { this.#post('leaveNodes', id); }
  close() {
    this.#isClosed = true;
    this.#post('close');
  }

  /**
   * The worker thread ends with this process, so wait until its client is closed. Sending the releases is not enough: a server that
   * fails to write an earlier reply drops the requests that it has not read.
   */
  closeNow() {
    this.close();
    Atomics.wait(this.#ended, 0, 0, END_MS);
  }
}

module.exports = { Client };
