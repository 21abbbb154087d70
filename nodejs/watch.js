'use strict';

const { now } = require('./clock.js');

const AFTER_S = 3, AFTER_OURS_S = 30, PAUSE_MS = 60000;

/**
 * Warns if a lock cannot be had since too few servers can vote, or since the program waits for itself: a wait without a limit would
 * say nothing. It looks at one waiting lock at a time.
 */
class Watch {
  #isBusy = false;
  #warned = -Infinity;

  /**
   * What to call each second while a lock waits; undefined: another one is watched.
   * @param isOurs() says whether this client has the lock.
   */
  begin(isOurs) {
    if (this.#isBusy) return undefined;
    this.#isBusy = true;
    let seconds = 0;
    return (why) => {
      seconds++;
      if (now() - this.#warned < PAUSE_MS) return;
      if (why.code !== 'EHELD' && seconds >= AFTER_S) this.#warn(`${why.message}; waiting for ${seconds} s`);
      else if (why.code === 'EHELD' && seconds >= AFTER_OURS_S && isOurs()) {
        this.#warn(`lock '${why.lock}': this program holds the lock and has waited for itself for ${seconds} s: release the lock first`);
      }
    };
  }

  #warn(text) {
    this.#warned = now();
    process.emitWarning(text, 'RedlockWarning');
  }

  end() { this.#isBusy = false; }
}

module.exports = { Watch };
