'use strict';
// A lock over independent Redis or Valkey servers: index.d.ts describes it.

const { AsyncResource } = require('node:async_hooks');
const { setMaxListeners } = require('node:events');
const { changeArguments, checkLabel, checkLockOptions, clientArguments, nameOf, oneNameOf } = require('./arguments.js');
const { RedlockError, errorOf, warn } = require('./errors.js');
const { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } = require('./clock.js');
const { Holding, Lock, traced, holdingOf, notify } = require('./lock.js');
const { outside } = require('./outside.js');
const { Watch } = require('./watch.js');

const FOR_EVER_MS = 2 ** 31 - 1;
const NUMBER_MAX = 2 ** 31 - 1; // The library has no greater ones.

// A program that ends releases its locks.
const open = new Set();
function closeAll() {
  for (const client of open) client.closeNow();
}
function opened(client) {
  if (open.size === 0) process.on('exit', closeAll);
  open.add(client);
}
function closed(client) {
  if (open.delete(client) && open.size === 0) process.off('exit', closeAll);
}

class Redlock {
  #client;
  #options;
  #holdings = new Map();
  #questions = new Map();
  #last = 0;
  #watch = new Watch();
  #trace;
  #onQuorum;
  #alive;
  #closed; // The promise of close(), and its resolve function.

  constructor(servers, options) {
    [servers, options] = clientArguments(servers, options);
    this.#options = options;
    const { Client } = require(this.#options.worker ? './remote.js' : './client.js');
    try {
      this.#client = new Client(servers, this.#options, (...event) => this.#report(...event));
    } catch (why) {
      throw why.code && why.text ? new RedlockError(why.code, why.text) : why;
    }
    if (this.#client.warning) warn(this.#client.warning);
    if (options.trace) this.#trace = AsyncResource.bind(options.trace);
    if (options.onQuorum) this.#onQuorum = AsyncResource.bind(options.onQuorum);
    opened(this.#client);
    this.#alive = outside(setInterval, () => {}, FOR_EVER_MS);
    this.#alive.unref();
  }

  // A lock that is held, or waited for, keeps the program alive; connections do not.
  #keep() {
    if (this.#holdings.size + this.#questions.size > 0 || this.#closed) this.#alive.ref();
    else this.#alive.unref();
  }

  /** For a lock or a question. A client may have more of them than there are numbers, one after the other. */
  #number() {
    do this.#last = this.#last % NUMBER_MAX + 1;
    while (this.#holdings.has(this.#last) || this.#questions.has(this.#last));
    return this.#last;
  }

  // ---- Locks ----

  #begin(what, event, names, options) {
    const name = nameOf(names);
    checkLockOptions(options, name).signal?.throwIfAborted();
    if (this.#closed) throw new RedlockError('ECLOSED', 'the client is closed', name);
    const id = this.#number();
    const isOurs = () => [...this.#holdings.values()].some((other) => other.name === name && other.lock.held);
    // Any other value is refused by the library.
    const onWaiting = typeof options.onWaiting === 'function' ? AsyncResource.bind(options.onWaiting) : this.#watch.begin(isOurs);
    const holding = new Holding(this.#client, id, name, onWaiting, () => this.#over(id));
    this.#holdings.set(id, holding);
    if (this.#holdings.size === 1) this.#keep();
    const promise = holding.expect(event);
    this.#client.begin(id, what, names, options);
    return options.signal === undefined ? promise : this.#cancelable(holding, promise, options.signal);
  }

  async #cancelable(holding, promise, signal) {
    const cancel = () => holding.cancel(signal.reason);
    setMaxListeners(0, signal); // A program may have one signal for all of its waits.
    signal.addEventListener('abort', cancel, { once: true });
    try {
      return await promise;
    } finally {
      signal.removeEventListener('abort', cancel);
    }
  }

  #over(id) {
    this.#holdings.delete(id);
    this.#client.drop(id);
    if (this.#holdings.size === 0) this.#keep();
  }

  async acquire(names, options = {}) {
    return await traced(this.#begin('acquire', 'acquired', names, options));
  }

  async adopt(names, options) {
    if (options?.token === undefined) throw new RedlockError('EINVAL', 'option token: expected the owner token of the lock', nameOf(names));
    const lock = await traced(this.#begin('extend', 'extended', names, options));
    // The library leaves the keys alone until it hears that the program has the lock.
    if (this.#closed) throw new RedlockError('ECLOSED', 'the client is closed', lock.name);
    this.#client.confirm(holdingOf(lock).id);
    return lock;
  }

  async using(names, options, work) {
    if (typeof options === 'function' && work === undefined) [options, work] = [{}, options];
    if (typeof work !== 'function') throw new RedlockError('EINVAL', 'expected a function to run under the lock', nameOf(names));
    const { keep = false, ...given } = checkLockOptions(options, nameOf(names));
    if (typeof keep !== 'boolean') throw new RedlockError('EINVAL', 'option keep: expected true or false', nameOf(names));
    // Else this would come out when the work is done, and the lock would stay held.
    if (keep && (given.shared || given.permits)) throw new RedlockError('EINVAL', 'option keep: not with shared or permits', nameOf(names));
    const lock = await this.acquire(names, { renew: true, ...given });
    const end = () => traced(holdingOf(lock).end(keep ? 'leave' : 'release'));
    let result;
    try {
      result = await work(lock.signal, lock);
    } catch (error) {
      await end().catch(() => {}); // The error of the work is the one to report.
      // Work that was stopped by the signal: why it fired says more.
      throw error?.name === 'AbortError' && lock.signal.aborted ? lock.signal.reason : error;
    }
    await end();
    return result;
  }

  // ---- Questions ----

  #ask(act) {
    if (this.#closed) return Promise.reject(new RedlockError('ECLOSED', 'the client is closed'));
    const id = this.#number();
    return new Promise((resolve, reject) => {
      this.#questions.set(id, { resolve, reject });
      this.#keep();
      act(id);
    });
  }

  /** There may be no such question any more: the program has given it up. */
  #answer(id, error, answer) {
    const question = this.#questions.get(id);
    this.#questions.delete(id);
    this.#keep();
    if (error) question?.reject(error);
    else question?.resolve(answer);
  }

  async peek(name) {
    const words = oneNameOf(name);
    try {
      return await this.#ask((id) => this.#client.peek(id, name));
    } catch (error) {
      throw new RedlockError(error.code, error.message, words, error.servers);
    }
  }

  async metrics(label) {
    checkLabel(label);
    return this.#ask((id) => this.#client.metrics(id, label));
  }

  // ---- Other servers ----

  async setNodes(...given) {
    const { servers, signal, timeout } = changeArguments(...given);
    signal?.throwIfAborted();
    let id;
    const change = this.#ask((number) => {
      id = number;
      this.#client.setNodes(id, servers);
    });
    const abort = () => this.#answer(id, signal.reason);
    const timer = timeout < FOR_EVER_MS ? setTimeout(() => this.#client.leaveNodes(id), timeout) : undefined;
    signal?.addEventListener('abort', abort, { once: true });
    try {
      await traced(change);
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
    }
  }

  // ---- Events ----

  #report(id, event, why, answer) {
    switch (event) {
      case 'trace': notify(this.#trace, answer); return;
      case 'quorum': notify(this.#onQuorum, why && errorOf(why)); return;
      case 'closed': this.#end(); return;
      case 'broken': this.#break(why); return;
      case 'changed':
      case 'drained':
      case 'peeked':
      case 'metrics': {
        this.#answer(id, why && errorOf(why), answer);
        return;
      }
      default: this.#holdings.get(id)?.on(event, why);
    }
  }

  #break(why) {
    const holdings = [...this.#holdings.values()];
    for (const holding of holdings) holding.breakOff(why);
    for (const { reject } of this.#questions.values()) reject(new RedlockError(why.code, why.text));
    this.#questions.clear();
    this.#closed ??= { promise: Promise.resolve() };
    this.#end();
  }

  #end() {
    clearInterval(this.#alive);
    closed(this.#client);
    this.#closed.resolve?.();
  }

  // ---- The end ----

  async drain() {
    await this.#ask((id) => this.#client.drain(id));
    await new Promise((resolve) => { setImmediate(resolve); }); // What waits for a release goes on before this.
  }

  close() {
    if (this.#closed === undefined) {
      this.#closed = {};
      this.#closed.promise = new Promise((resolve) => { this.#closed.resolve = resolve; });
      this.#keep();
      this.#client.close();
    }
    return this.#closed.promise;
  }
}

if (Symbol.asyncDispose) Redlock.prototype[Symbol.asyncDispose] = Redlock.prototype.close;

module.exports = { Redlock, RedlockError, Lock };
