'use strict';
// How long a client lives, and how long it keeps the process alive.
//
//   program --> Redlock --> the program's callbacks, which may refer to the Redlock
//                 |   ^
//                 v   : weak
//   sockets ----> client (client.js or remote.js)
//
// Nothing that the event loop can reach refers to an idle Redlock, so it is collected when the program drops it, and its client is
// then closed. While a Redlock is busy, the reference to it is a strong one.

const { clearInterval, now, setInterval } = require('./clock.js');
const { outside } = require('./outside.js');
const { openClient } = require('./remote.js');

const TIMER_MAX_MS = 2 ** 31 - 1;

const open = new Set();
const dropped = new FinalizationRegistry((client) => client.close());

// When the process exits, abort the work that runs under locks, and then release the locks.
function closeAll() {
  // If an abort listener calls process.exit(), Node.js goes straight to reallyExit(). Postpone that until the locks are released.
  // The exception stops only that listener, so the others still run, such as those that kill child processes.
  const { reallyExit } = process;
  let exit;
  process.reallyExit = (status) => {
    exit ??= () => process.reallyExit(status);
    throw new Error('the process is exiting');
  };
  try {
    for (const client of open) client.report(undefined, 'exiting');
  } finally {
    process.reallyExit = reallyExit;
  }
  const since = now();
  for (const client of open) client.closeNow();
  for (const client of open) client.awaitEnd?.(since);
  exit?.();
}

const nothing = () => {};

/**
 * Wraps a callback without keeping it alive. Once it has been collected, the wrapper returns an error, which fails a
 * TLS handshake or a login.
 */
function weakly(listener) {
  const reference = new WeakRef(listener);
  return (...values) => {
    const target = reference.deref();
    return target ? target(...values) : new Error('the client is closed');
  };
}

/** Returns a copy that refers to the callbacks only weakly. The caller must keep @options alive. */
function detached(options) {
  const copy = { ...options };
  for (const name of ['credentials', 'onQuorum', 'trace']) {
    if (typeof copy[name] === 'function') copy[name] = weakly(copy[name]);
  }
  if (typeof copy.tls?.checkServerIdentity === 'function') {
    copy.tls = { ...copy.tls, checkServerIdentity: weakly(copy.tls.checkServerIdentity) };
  }
  return copy;
}

class Lifetime {
  client;
  #report;
  #kept; // The report function, while the client is busy.
  #timer;

  /** @param report gets the events of the client. It must refer to the Redlock, and the Redlock to it. */
  constructor(servers, options, report) {
    this.#report = new WeakRef(report);
    // The context of the caller (AsyncLocalStorage) may refer to the Redlock, too.
    this.client = outside(Lifetime.#create, this, servers, detached(options));
    this.#timer = outside(setInterval, nothing, TIMER_MAX_MS).unref();
    dropped.register(report, this.client, this);
    if (open.size === 0) process.on('exit', closeAll);
    open.add(this.client);
  }

  static #create(lifetime, servers, options) {
    return openClient(servers, options, (id, event, why, answer) => lifetime.#deliver(id, event, why, answer));
  }

  #deliver(id, event, why, answer) {
    (this.#kept ?? this.#report.deref())?.(id, event, why, answer);
    if (event === 'closed' || event === 'broken') this.#end();
  }

  /** A busy client is not collected. One that the program waits for also keeps the process alive. */
  update(isBusy, isAwaited) {
    if (isAwaited) this.#timer.ref();
    else this.#timer.unref();
    this.#kept = isBusy ? this.#report.deref() : undefined;
  }

  #end() {
    clearInterval(this.#timer);
    dropped.unregister(this);
    if (open.delete(this.client) && open.size === 0) process.off('exit', closeAll);
  }
}

module.exports = { Lifetime };
