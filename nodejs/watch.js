'use strict';

const { now } = require('./clock.js');
const { shown, warn } = require('./errors.js');

const AFTER_OURS_S = 30, PAUSE_MS = 60000;

/**
 * Warns if a lock cannot be had since too few servers can vote, or since the program waits for itself: a wait without a limit would
 * say nothing. The library chooses the lock to report: see lib/wasm/wait_log.c.
 */
class Watch {
  // The restart guard has a pause of its own: it often follows an outage, whose warning must not hide it.
  #warned = { guard: -Infinity, other: -Infinity };

  /** @param holdings() returns the locks that this client holds or waits for. */
  constructor(holdings) { this.holdings = holdings; }

  /** The library has reported why a lock waits that has no onWaiting. */
  on(why, since) {
    const seconds = Math.round((now() - since) / 1000);
    if (why.code !== 'EHELD') {
      const isGuard = why.servers.some(({ vote }) => vote === 'withheld');
      this.#warn(isGuard ? 'guard' : 'other', `${why.message}; waiting for ${seconds} s`);
    } else if (seconds >= AFTER_OURS_S && this.#isKept(why.lock)) {
      this.#warn('other',
        `lock '${shown(why.lock)}': this client has been waiting for ${seconds} s for a lock that it already holds: release the lock first`);
    }
  }

  /** A long wait is normal if the client's tasks take turns, or share the permits of a semaphore. */
  #isKept(name) {
    return [...this.holdings()].some((other) =>
      other.name === name && now() - other.grantedAt >= AFTER_OURS_S * 1000 && other.lock.held && other.lock.permit < 0);
  }

  #warn(kind, text) {
    if (now() - this.#warned[kind] < PAUSE_MS) return;
    this.#warned[kind] = now();
    warn(text);
  }
}

module.exports = { Watch };
