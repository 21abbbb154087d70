'use strict';
// The package's entry point and its Redlock class. index.d.ts documents the API.

const {
  SCOPE, changeArguments, checkLabel, checkResult, clientArguments, lockOptions, nameOf, oneNameOf, tokenOf, usingArguments,
} = require('./arguments.js');
const { RedlockError, errorOf, warn, withCause } = require('./errors.js');
const { clearTimeout, setImmediate, setTimeout } = require('./clock.js');
const { Lifetime } = require('./lifetime.js');
const { Holding, Lock, bound, traced, tracing, holdingOf, notify } = require('./lock.js');
const { enclosingScopes, newScopeName, runInScope } = require('./scopes.js');
const { allowListeners, throwIfAborted } = require('./signals.js');
const { checkStack } = require('./stack.js');
const { Table } = require('./table.js');
const { Watch } = require('./watch.js');

const TIMER_MAX_MS = 2 ** 31 - 1;
const NUMBER_MAX = 2 ** 31 - 1; // IDs pass through WebAssembly as signed 32-bit integers.
const LOSSES = ['ECLOSED', 'EEXPIRED', 'EFAULT', 'ELOST'];

/** The error of using(), if the lease was at risk or lost (@alarm), and the work has thrown @error. */
function interrupted(alarm, error) {
  const isEcho = error === alarm || (error?.name === 'AbortError' && error.cause === alarm);
  return isEcho ? alarm : withCause(alarm, error);
}

// Any call may throw a RangeError, if the program has nearly filled the stack. So each operation calls checkStack() before it
// changes anything.
class Redlock {
  #lifetime;
  #client;
  #options; // The client refers to their functions only weakly.
  #listener;
  #holdings = new Table();
  #awaited = 0; // The number of holdings that keep the process alive.
  #questions = new Table();
  #last = 0;
  #owner; // The parts of this object that each Holding needs.
  #trace;
  #onQuorum;
  #closed; // The promise of close(), its resolve function, and the holdings that it does not wait for.

  constructor(servers, options) {
    checkStack();
    // Not in the initializer of the field, where Rollup's CommonJS plugin would replace `this`.
    this.#listener = (id, event, why, answer) => this.#report(id, event, why, answer);
    try {
      [servers, this.#options] = clientArguments(servers, options);
      this.#lifetime = new Lifetime(servers, this.#options, this.#listener);
    } catch (why) {
      throw why.code && why.text ? errorOf(why) : why;
    }
    this.#client = this.#lifetime.client;
    this.#owner = {
      over: (holding) => this.#over(holding),
      awaits: (holding, isAwaited) => this.#awaits(holding, isAwaited),
      watch: new Watch(() => this.#holdings.values()),
    };
    if (this.#client.warning) warn(this.#client.warning);
    const { trace, onQuorum } = this.#options;
    if (trace) this.#trace = bound(trace);
    if (onQuorum) this.#onQuorum = bound(onQuorum);
  }

  // A lock that is held, or waited for, keeps the program alive; connections do not, and neither does renewal by default.
  #keep() {
    const isAwaited = this.#awaited + this.#questions.size > 0 || this.#closed !== undefined;
    this.#lifetime.update(isAwaited || this.#holdings.size > 0, isAwaited);
  }

  #awaits(holding, isAwaited) {
    if (holding.isAwaited !== isAwaited) this.#awaited += isAwaited ? 1 : -1;
    holding.isAwaited = isAwaited;
    if (this.#awaited <= 1) this.#keep();
  }

  /** Returns an unused ID for a lock or another request. The IDs wrap around in a long-lived client. */
  #number() {
    do this.#last = this.#last % NUMBER_MAX + 1;
    while (this.#holdings.has(this.#last) || this.#questions.has(this.#last));
    return this.#last;
  }

  // ---- Locks ----

  /** @param options as lockOptions() returns them. */
  #begin(what, event, names, name, options) {
    checkStack();
    const { signal, onWaiting, token, shared, [SCOPE]: scope } = options;
    throwIfAborted(signal);
    if (this.#closed) throw new RedlockError('ECLOSED', 'the client is closed', name);
    const id = this.#number();
    // Any other value of onWaiting is refused by the library.
    const holding = new Holding(this.#client, this.#owner, id, name, typeof onWaiting === 'function' ? bound(onWaiting) : undefined,
      tokenOf(token), scope, shared);
    const promise = holding.expect(event);
    if (signal !== undefined) this.#cancelOn(signal, holding, promise);
    this.#holdings.set(id, holding);
    this.#awaits(holding, true);
    this.#client.begin(id, what, names, options, scope);
    return promise;
  }

  #cancelOn(signal, holding, promise) {
    const cancel = () => holding.cancel(signal.reason);
    const remove = () => signal.removeEventListener('abort', cancel);
    promise.then(remove, remove);
    allowListeners(signal); // A program may have one signal for all of its waits.
    signal.addEventListener('abort', cancel, { once: true });
  }

  #over(holding) {
    this.#holdings.delete(holding.id);
    this.#client.drop(holding.id);
    this.#awaits(holding, false);
  }

  async acquire(names, options) {
    const name = nameOf(names);
    try {
      return await this.#begin('acquire', 'acquired', names, name, lockOptions(options, name));
    } catch (error) {
      throw traced(error);
    }
  }

  async adopt(names, given) {
    const name = nameOf(names), options = lockOptions(given, name);
    if (options.token === undefined) throw new RedlockError('EINVAL', 'option token: expected the owner token of the lock', name);
    const lock = await tracing(() => this.#begin('extend', 'extended', names, name, options));
    // The library does not delete the keys until confirm() reports that the program has received the lock.
    if (this.#closed) throw new RedlockError('ECLOSED', 'the client is closed', lock.name);
    this.#client.confirm(holdingOf(lock).id);
    return lock;
  }

  async using(names, second, third) {
    const { options, work } = usingArguments(second, third, nameOf(names));
    const lock = await this.acquire(names, options);
    const holding = holdingOf(lock);
    const end = () => tracing(() => holding.end(options[SCOPE]));
    let result;
    holding.beginWork(newScopeName());
    try {
      throwIfAborted(lock.signal); // Other code may have blocked the event loop since the grant.
      result = await runInScope(holding.scopeName, work, lock.signal, lock);
      checkResult(result, lock.name);
    } catch (error) {
      const alarm = holding.interruption();
      const loss = await end().catch((why) => LOSSES.includes(why.code) ? why : undefined);
      const reason = alarm ?? loss;
      throw reason ? interrupted(reason, error) : error;
    }
    const alarm = holding.interruption();
    if (alarm) {
      await end().catch(() => {});
      Error.captureStackTrace(alarm);
      throw alarm;
    }
    await end();
    return result;
  }

  // ---- Requests that need no lock ----

  #ask(act) {
    checkStack();
    if (this.#closed) return Promise.reject(new RedlockError('ECLOSED', 'the client is closed'));
    const id = this.#number();
    return new Promise((resolve, reject) => {
      this.#questions.set(id, { resolve, reject });
      this.#keep();
      act(id);
    });
  }

  /** Settles a request, unless the program has already aborted it. */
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
      throw error instanceof RedlockError ? new RedlockError(error.code, error.message, words, error.servers) : error;
    }
  }

  async metrics(label) {
    checkLabel(label);
    return this.#ask((id) => this.#client.metrics(id, label));
  }

  // ---- Changing servers ----

  async setNodes(...given) {
    const { servers, signal, timeout } = changeArguments(...given);
    throwIfAborted(signal);
    checkStack();
    let id, timer;
    const abort = () => this.#answer(id, signal.reason);
    try {
      signal?.addEventListener('abort', abort, { once: true });
      if (timeout < TIMER_MAX_MS) timer = setTimeout(() => this.#client.leaveNodes(id), timeout);
      await tracing(() => this.#ask((number) => {
        id = number;
        this.#client.setNodes(id, servers);
      }));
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
      case 'warning': warn(why.text); return;
      case 'closed': this.#closed?.resolve?.(); return;
      case 'broken': this.#break(why); return;
      case 'exiting': for (const holding of this.#holdings.values()) holding.abortWork(); return;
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
    for (const holding of holdings) holding.fail(why);
    for (const { reject } of this.#questions.values()) reject(new RedlockError(why.code, why.text));
    this.#questions = new Table();
    this.#closed ??= { promise: Promise.resolve() };
    this.#closed.resolve?.();
  }

  // ---- Shutdown ----

  async drain() {
    await this.#ask((id) => this.#client.drain(id));
    await new Promise((resolve) => { setImmediate(resolve); }); // Let code that awaits the last release resume first.
  }

  /** Returns the locks whose work is waiting for the caller, so that the caller must not wait for that work. */
  #enclosing() {
    const scoped = [...this.#holdings.values()].filter((holding) => holding.scopeName !== undefined);
    const names = scoped.length > 0 ? enclosingScopes() : undefined;
    return scoped.filter((holding) => names.has(holding.scopeName));
  }

  close() {
    const enclosing = this.#enclosing();
    if (this.#closed !== undefined && enclosing.some((holding) => !this.#closed.outlasting?.includes(holding))) {
      return Promise.resolve(); // An earlier call is waiting for the work that has made this one.
    }
    if (this.#closed === undefined) {
      checkStack();
      for (const { id } of enclosing) this.#client.outlast(id);
      this.#closed = { outlasting: enclosing };
      this.#closed.promise = new Promise((resolve) => { this.#closed.resolve = resolve; });
      this.#keep();
      this.#client.close();
    }
    return this.#closed.promise;
  }
}

if (Symbol.asyncDispose) Redlock.prototype[Symbol.asyncDispose] = Redlock.prototype.close;

module.exports = { Redlock, RedlockError, Lock };
