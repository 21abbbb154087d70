'use strict';
// What a client's proxy (remote.js) and its worker thread (worker.js) have in common.

const { tls } = require('./builtins.js');
const { nextTick, setImmediate } = require('./clock.js');
const { scriptPath } = require('./paths.js');

// The phases of a client, in memory that both threads share. Whichever thread ends OFFERED decides where the client runs.
const OFFERED = 0, RUNNING = 1, ENDED = 2;
const TLS_DEFAULTS = ['DEFAULT_CIPHERS', 'DEFAULT_ECDH_CURVE', 'DEFAULT_MAX_VERSION', 'DEFAULT_MIN_VERSION'];

/** Sends the items of one tick as a single message, because each message costs as much as many items, and may wake a thread. */
class Outbox {
  #port;
  #items = [];
  #isDue = false;
  #isDueLater = false;

  constructor(port) { this.#port = port; }

  add(item) {
    if (!this.#isDue) nextTick(() => this.flush());
    this.#isDue = true;
    this.#items.push(item);
  }

  /** Adds an item that may wait for others until the end of this turn of the event loop. */
  addLater(item) {
    if (!this.#isDueLater) {
      setImmediate(() => {
        this.#isDueLater = false;
        this.flush();
      });
    }
    this.#isDueLater = true;
    this.#items.push(item);
  }

  flush() {
    this.#isDue = false;
    if (this.#items.length > 0) this.#port.postMessage(this.#items);
    this.#items = [];
  }
}

/** Returns the settings of Node.js that a client depends on, and of which each thread has its own copy. */
function readSettings(mayUseTls) {
  return {
    env: { ...process.env },
    argv: [process.argv[0], scriptPath()],
    defaults: Object.fromEntries(TLS_DEFAULTS.map((name) => [name, tls[name]])),
    authorities: mayUseTls && tls.setDefaultCACertificates ? tls.getCACertificates('default') : undefined,
  };
}

function applySettings({ env, argv, defaults, authorities }) {
  Object.assign(process, { env, argv });
  Object.assign(tls, defaults);
  if (authorities && authorities.join() !== tls.getCACertificates('default').join()) tls.setDefaultCACertificates(authorities);
}

module.exports = { OFFERED, RUNNING, ENDED, Outbox, applySettings, readSettings };
