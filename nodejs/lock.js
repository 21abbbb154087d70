'use strict';
// The public Lock class, and the Holding class that contains a lock's private state.

const { AsyncResource } = require('./builtins.js').async_hooks;
const { nextTick, now } = require('./clock.js');
const { RedlockError, errorOf, shown, warn } = require('./errors.js');
const { allowListeners } = require('./signals.js');
const { checkStack } = require('./stack.js');

const OVER = 'the lease has expired while this process was paused or its event loop was blocked: another client may hold the lock';
const ENDINGS = { ELOST: 'the lock was deleted on the servers: another client may hold it', ECLOSED: 'the client is closed' };
const NOT_HELD = 'not held: the lock was released, or its lease has expired';
const RELEASED = 'the lock was released during this call';
const EVENT_OF = { extend: 'extended', release: 'released', keep: 'released' };
const DROPPED = 'it was garbage-collected while it was held, so its lease is no longer renewed: keep the lock in a variable, and release it';
const BY_DEFAULT = 2; // See Client.renewal().

const dispose = Symbol.asyncDispose ?? Symbol('dispose');
let holdingOf; // Returns the Holding of a Lock.
// The locks that are renewed only by default. A Holding must not refer to its Lock.
const droppable = new FinalizationRegistry((holding) => holding.forsake());

/** Calls one of the program's callbacks. An exception is rethrown on the next tick, outside the library. */
function notify(listener, value) {
  try {
    listener(value);
  } catch (error) {
    nextTick(() => { throw error; });
  }
}

/** Binds @listener to the current async context. AsyncResource.bind() is too slow and large to use for each lock. */
function bound(listener) {
  const context = new AsyncResource('libredlock');
  return (value) => context.runInAsyncScope(listener, undefined, value);
}

/** Public methods throw this, so that the stack trace shows where the program called them. */
function traced(error) {
  if (error instanceof RedlockError) Error.captureStackTrace(error, traced);
  return error;
}

/** Awaits begin(), and traces its error. The frequent methods save this extra promise. */
async function tracing(begin) {
  try {
    return await begin();
  } catch (error) {
    throw traced(error);
  }
}

const nonePending = () => ({ acquired: undefined, extended: undefined, released: undefined });

/** ENOQUORUM does not make finished work fail, because the library retries the other servers later, or the lease expires. */
function unlessOutage(error) {
  if (error.code !== 'ENOQUORUM') throw error;
}

class Holding {
  // The promises of pending operations, keyed by the event that completes each.
  #pending = nonePending();
  #controller;
  #alarm; // Why the signal has fired.
  #ended = false;
  #loss; // The error with which the lease was lost, if it was.
  #begun = false;
  #canceled; // { reason }, if the program has canceled the wait.
  #givenUp; // 'release' or 'keep', once the program has asked for that.
  #abort;
  #work; // For using(): { alarm }, as it was when the program asked to release or leave the lock.
  #owner;
  #onWaiting;
  #since = Math.floor(now());
  #token;
  #scope;
  #isShared;
  #renewsByDefault = false;
  isAwaited = false; // Whether it keeps the process alive. The owner sets this.
  scopeName; // For using(), once the work has begun: see scopes.js.

  /**
   * @param owner provides the Watch; awaits(holding, isAwaited), which sets whether the lock keeps
   * the process alive; and over(holding), which is called once nothing needs the lock's keys.
   * @param token the caller-supplied owner token, if any.
   * @param scope is set for using().
   */
  constructor(client, owner, id, name, onWaiting, token, scope, isShared) {
    this.client = client;
    this.id = id;
    this.name = name;
    this.grantedAt = this.#since;
    this.#owner = owner;
    this.#onWaiting = onWaiting;
    this.#token = token;
    this.#scope = scope;
    this.#isShared = isShared;
  }

  #error(why, code) { return errorOf(why, this.name, code); }

  // ---- Operations ----

  expect(event) {
    const wait = { promise: undefined, resolve: undefined, reject: undefined };
    wait.promise = new Promise((resolve, reject) => {
      wait.resolve = resolve;
      wait.reject = reject;
    });
    this.#pending[event] = wait;
    return wait.promise;
  }

  act(what) {
    checkStack();
    // This comes first, because it may fire the signal, whose listeners may release the lock.
    if (this.#work && what !== 'extend') this.#work.alarm = this.interruption();
    const event = EVENT_OF[what];
    if (this.#pending[event] && (what === 'extend' || what === this.#givenUp)) return this.#pending[event].promise;
    if (this.#ended) {
      if (event === 'released') this.#drop();
      return Promise.reject(this.#loss ?? new RedlockError('EEXPIRED', NOT_HELD, this.name));
    }
    if (this.#pending.released) { // Its result could overtake the worker thread's refusal, and cancel this call.
      const refuse = () => { throw this.#loss ?? new RedlockError('EBUSY', 'the lock is being released or left', this.name); };
      return this.#pending.released.promise.then(refuse, refuse);
    }
    if (event === 'released') this.#givenUp = what;
    if (this.#renewsByDefault) this.#owner.awaits(this, true);
    const promise = this.expect(event);
    this.client.act(this.id, what);
    return promise;
  }

  async leave() {
    // The lock must stay held, and act() would end it.
    if (this.#isShared || this.permit >= 0) throw new RedlockError('EUNSUPPORTED', 'a reader or a permit cannot be left', this.name);
    await this.act('keep').catch(unlessOutage);
  }

  beginWork(scopeName) {
    this.#work = { alarm: undefined };
    this.scopeName = scopeName;
  }

  forsake() {
    if (this.#isOver) return;
    warn(`lock '${shown(this.name)}': ${DROPPED}`);
    this.client.forsake(this.id);
  }

  /**
   * Aborts the work of using() when the process exits, because it may have started child processes. For a lock from
   * acquire(), exiting is an ordinary way to release it, which the program must not mistake for a loss.
   */
  abortWork() {
    if (this.#work && !this.#isOver) this.#fire(new RedlockError('ECLOSED', 'the process is exiting', this.name));
  }

  /** Why the signal has fired while the work relied on the lock; undefined if it has not. */
  interruption() {
    if (this.#givenUp) return this.#work.alarm;
    this.#checkLease();
    return this.#alarm;
  }

  /** Releases or keeps the lock after the work is done. */
  async end(what) {
    if (!this.#givenUp) await this.act(what).catch(unlessOutage);
  }

  /** Cancels the wait for the lock. */
  cancel(reason) {
    if (this.#begun || this.#ended) return; // The wait has finished, and its result is about to be delivered.
    this.#canceled = { reason };
    try {
      checkStack();
    } catch { // This runs in an abort listener, where an exception would terminate the process.
      Promise.resolve().then(() => this.cancel(reason));
      return;
    }
    this.client.cancel(this.id);
  }

  // ---- Events ----

  on(event, why) {
    if (this.#ended) return; // The work is still running, and #finish() has rejected the pending operations.
    const error = why && this.#error(why);
    switch (event) {
      case 'waiting':
        if (this.#onWaiting) notify(this.#onWaiting, error);
        else this.#owner.watch.on(error, this.#since);
        return;
      case 'atRisk': this.#fire(this.#error(why, 'EATRISK')); return;
      case 'lost':
        this.#fire(error);
        this.#finish(error);
        return;
      default: this.#settle(event, error);
    }
  }

  #settle(event, error) {
    const wait = this.#pending[event], canceled = this.#canceled;
    this.#pending[event] = undefined;
    // The lock may have been granted just as it was canceled. The library then releases or leaves it when it is
    // dropped.
    const ended = !this.#begun ? error ?? canceled : event === 'released';
    const lock = this.#begun || ended ? undefined : this.#grant();
    this.#begun = true;
    this.#canceled = undefined;
    if (this.#work && event === 'released' && error?.code === 'ELOST') this.#work.alarm ??= error; // The work may ignore it.
    if (ended) this.#finish();
    else if (this.#renewsByDefault) this.#owner.awaits(this, this.#waits().length > 0);
    if (canceled && (!error || error.code === 'ECANCELED')) wait.reject(canceled.reason);
    else if (error) wait.reject(error);
    else wait.resolve(lock);
  }

  #waits() {
    const { acquired, extended, released } = this.#pending;
    return [acquired, extended, released].filter(Boolean);
  }

  #grant() {
    const lock = new Lock(this);
    this.grantedAt = Math.floor(now());
    this.#renewsByDefault = this.client.renewal(this.id) === BY_DEFAULT;
    if (this.#renewsByDefault) droppable.register(lock, this, this);
    return lock;
  }

  #finish(loss) {
    if (this.#ended) return;
    this.#ended = true;
    this.#loss = loss;
    // Operations can still be pending: a worker thread may report a loss before it receives them, and a release may
    // overtake an extend.
    for (const { reject } of this.#waits()) {
      reject(loss ?? new RedlockError('ECANCELED', RELEASED, this.name));
    }
    this.#pending = nonePending();
    if (this.#renewsByDefault) droppable.unregister(this);
    // The keys that remain after a loss or a close keep other clients out while the work stops. They are released when it ends.
    if (loss && this.#scope && this.#begun && !this.#givenUp) this.#owner.awaits(this, false);
    else this.#drop();
  }

  #drop() {
    this.#owner?.over(this);
    this.#owner = this.#onWaiting = undefined; // A finished lock must not keep its client from being collected.
  }

  /** Fails the lock after an internal error has shut down the client. */
  fail(why) {
    const error = this.#error(why);
    this.#fire(error);
    this.#finish(error);
  }

  // ---- Properties ----

  // A worker thread may not know yet that the lock is released or left.
  get #isOver() { return this.#ended || this.#pending.released !== undefined; }
  ask(what, otherwise) { return this.#isOver ? otherwise : this.client[what](this.id); }
  get held() { return this.ask('held', false); }
  get permit() { return this.ask('permit', -1); }

  /** The library returns a token as text, which would garble one of arbitrary bytes. */
  get token() {
    const token = this.ask('token', undefined);
    return token === undefined ? undefined : this.#token?.slice() ?? token;
  }

  // ---- The signal ----

  #fire(reason) {
    this.#alarm ??= reason;
    this.#abort?.(this.#alarm);
  }

  /** Fires the signal if the lease expired or was lost while a blocked event loop delayed the event. */
  #checkLease() {
    const code = this.#alarm || this.#isOver ? undefined : this.client.ending(this.id);
    if (!code) return;
    checkStack(); // For the listeners.
    this.#fire(new RedlockError(code, ENDINGS[code] ?? OVER, this.name));
  }

  /** Makes the signal check the lease whenever its state is read, so that the state is never stale. */
  #keepCurrent(signal) {
    for (const name of ['aborted', 'reason', 'throwIfAborted']) {
      Object.defineProperty(signal, name, {
        configurable: true,
        get: () => {
          this.#checkLease();
          return Reflect.get(AbortSignal.prototype, name, signal);
        },
      });
    }
  }

  get signal() {
    if (this.#controller === undefined) {
      const controller = new AbortController();
      allowListeners(controller.signal); // The work may pass it to any number of operations.
      if (this.#alarm) controller.abort(this.#alarm);
      else this.#keepCurrent(controller.signal);
      this.#abort = bound((reason) => controller.abort(reason));
      this.#controller = controller;
      // The work may depend on the signal alone, through a listener or AbortSignal.any(), which leave no reference to it.
      if (this.#renewsByDefault) droppable.unregister(this);
    }
    return this.#controller.signal;
  }
}

class Lock {
  #holding;
  static { holdingOf = (lock) => lock.#holding; }

  constructor(holding) { this.#holding = holding; }

  get name() { return this.#holding.name; }
  get held() { return this.#holding.held; }
  get validity() { return this.#holding.ask('validity', 0); }
  get fence() { return this.#holding.ask('fence', 0); }
  get permit() { return this.#holding.permit; }
  get token() { return this.#holding.token; }
  get signal() { return this.#holding.signal; }

  async extend(ttl) {
    // Programs for node-redlock pass one, and would count on a lease of that length.
    if (ttl !== undefined) throw new RedlockError('EINVAL', 'extend() takes no argument: it always renews for the lock\'s ttl', this.name);
    await tracing(() => this.#holding.act('extend'));
  }

  async release() {
    try {
      await this.#holding.act('release');
    } catch (error) {
      throw traced(error);
    }
  }

  async leave() { await tracing(() => this.#holding.leave()); }
  async [dispose]() { await tracing(() => this.#holding.end('release')); }

  [Symbol.for('nodejs.util.inspect.custom')]() {
    return `Lock '${shown(this.name)}' (${this.held ? `held for ${Math.round(this.validity)} ms` : 'not held'})`;
  }
}

module.exports = { Holding, Lock, bound, traced, tracing, holdingOf, notify };
