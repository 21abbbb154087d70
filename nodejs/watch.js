'use strict';

const { now } = require('./clock.js');
const { shown, warn } = require('./errors.js');

const SELF_WAIT_S = 30, PAUSE_MS = 60000;

/**
 * Warns if a lock is waiting because too few servers can vote, or because its own client holds it. An unlimited wait
 * would otherwise hang silently. The library chooses which lock to report; see lib/wasm/wait_log.c.
 */
class Watch {
  // Warnings about the restart guard are rate-limited separately, so that one about the preceding outage cannot
  // suppress them.
  #warned = { guard: -Infinity, other: -Infinity };

  /** @param holdings() returns the locks that this client holds or waits for. */
  constructor(holdings) { this.holdings = holdings; }

  /** Handles the library's report on why a lock without onWaiting is still waiting. */
  on(why, since) {
    const seconds = Math.round((now() - since) / 1000);
    if (why.code !== 'EHELD') {
      const isGuard = why.servers.some(({ vote }) => vote === 'withheld');
      this.#warn(isGuard ? 'guard' : 'other', `${why.message}; waiting for ${seconds} s`);
    } else if (seconds >= SELF_WAIT_S && this.#isKept(why.lock)) {
      this.#warn('other',
        `lock '${shown(why.lock)}': this client has been waiting for ${seconds} s for a lock that it already holds: release the lock first`);
    }
  }

  /** A long wait is normal if the client's tasks take turns, or share the permits of a semaphore. */
  #isKept(name) {
    return [...this.holdings()].some((other) =>
      other.name === name && now() - other.grantedAt >= SELF_WAIT_S * 1000 && other.held && other.permit < 0);
  }

  #warn(kind, text) {
    if (now() - this.#warned[kind] < PAUSE_MS) return;
    this.#warned[kind] = now();
    warn(text);
  }
}

module.exports = { Watch };
