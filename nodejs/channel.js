'use strict';
// What a client's proxy (remote.js) and its worker thread (worker.js) have in common.

const { tls } = require('./builtins.js');
const { nextTick } = require('./clock.js');
const { scriptPath } = require('./paths.js');

// The phases of a client, in memory that both threads share. Whichever thread ends OFFERED decides where the client runs.
const OFFERED = 0, RUNNING = 1, ENDED = 2;
const TLS_DEFAULTS = ['DEFAULT_CIPHERS', 'DEFAULT_ECDH_CURVE', 'DEFAULT_MAX_VERSION', 'DEFAULT_MIN_VERSION'];

// A message is one flat array, because a nested array costs far more to copy than its elements.
// Each item is a word and six values. The words of every lock are sent as their indexes.
const ITEM_LENGTH = 7;
const WORDS = ['begin', 'act', 'lease', 'acquired', 'extended', 'released', 'peek', 'peeked'];
const INDEXES = new Map(WORDS.map((word, index) => [word, index]));

/** Calls take() for each item of a message, with the arguments of Outbox.add(). */
function readItems(items, take) {
  for (let i = 0; i < items.length; i += ITEM_LENGTH) {
    const word = typeof items[i] === 'number' ? WORDS[items[i]] : items[i];
    take(word, items[i + 1], items[i + 2], items[i + 3], items[i + 4], items[i + 5], items[i + 6]);
  }
}

/** Sends the items of one tick as a single message, because each message costs as much as many items, and may wake a thread. */
class Outbox {
  #port;
  #items = [];
  #isDue = false;

  constructor(port) { this.#port = port; }

  add(word, id, a, b, c, d, e) {
    if (!this.#isDue) nextTick(() => this.flush());
    this.#isDue = true;
    this.#items.push(INDEXES.get(word) ?? word, id, a, b, c, d, e);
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

module.exports = { OFFERED, RUNNING, ENDED, Outbox, applySettings, readItems, readSettings };
