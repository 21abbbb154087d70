'use strict';
// baseline.js - the least JavaScript that has the servers do the same as our package: plain
// sockets, and a count of the answers that say yes. It has no timeouts, errors or second tries.

const { createHash } = require('node:crypto');
const net = require('node:net');

// The library's, for a lock without a queue.
const RELEASE = `local key = KEYS[1]
local owner = redis.call('GET', key)
local n = owner == ARGV[1] and redis.pcall('DEL', key, key .. ':line:on')
if n == 1 then return 1 end
if not n and not ARGV[2] then return owner and 0 or -1 end
`;
const DIGEST = createHash('sha1').update(RELEASE).digest('hex');
const LINE_FEED = 10;
// Ends of lines, as numbers.
const OK = Buffer.from('+OK\r').readInt32BE();
const ONE = Buffer.from('\0:1\r').readInt32BE();

function command(...words) {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
}

class Baseline {
  #ttl;
  #quorum;
  #servers;
  #unsent = '';
  #tokens = 0;
  // All servers get the same commands, which are links of a chain. Each server has its place there.
  #newest = {};

  constructor(urls, ttlMs) {
    this.#ttl = String(ttlMs);
    this.#quorum = Math.floor(urls.length / 2) + 1;
    this.#servers = urls.map((url) => {
      const { hostname, port } = new URL(url);
      const socket = net.connect({ host: hostname, port, noDelay: true });
      const server = { socket, answered: this.#newest, line: 0 };
      socket.on('data', (bytes) => this.#read(server, bytes));
      return server;
    });
    this.#ask('EVAL', RELEASE, '1', '-', '-'); // From now on, they know it by its digest.
  }

  /** Is fulfilled when a majority has said yes. */
  #ask(...words) {
    if (this.#unsent === '') process.nextTick(() => this.#send());
    this.#unsent += command(...words);
    return new Promise((resolve) => {
      this.#newest = this.#newest.next = { missing: this.#quorum, resolve, next: undefined };
    });
  }

  #send() {
    const bytes = Buffer.from(this.#unsent, 'latin1');
    this.#unsent = '';
    for (const { socket } of this.#servers) socket.write(bytes);
  }

  #read(server, bytes) {
    for (const byte of bytes) {
      if (byte !== LINE_FEED) {
        server.line = (server.line << 8) | byte;
        continue;
      }
      const asked = server.answered.next;
      if ((server.line === OK || server.line === ONE) && --asked.missing === 0) asked.resolve();
      server.answered = asked;
      server.line = 0;
    }
  }

  async acquire(name) {
    const token = String(++this.#tokens).padStart(32, '0');
    await this.#ask('SET', name, token, 'NX', 'PX', this.#ttl);
    return { name, token };
  }

  release({ name, token }) {
    return this.#ask('EVALSHA', DIGEST, '1', name, token);
  }

  close() {
    for (const { socket } of this.#servers) socket.destroy();
  }
}

module.exports = { Baseline };
