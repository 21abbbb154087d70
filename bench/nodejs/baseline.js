'use strict';
// baseline.js - a minimal client that gives the servers the same work as our package. It uses plain
// sockets and counts the grants, without timeouts, error handling or retries.

const { createHash } = require('node:crypto');
const net = require('node:net');

// The part of the library's release script that runs for a lock without a queue.
const RELEASE = `local key = KEYS[1]
local owner = redis.call('GET', key)
local line, done = key .. ':line', owner == ARGV[1] and redis.call('DEL', key) or 0
if done == 0 and not ARGV[2] then return owner and 0 or -1 end
if redis.pcall('PTTL', line) == -2 then return done end
`;
const DIGEST = createHash('sha1').update(RELEASE).digest('hex');
const LINE_FEED = 10;
// The last four bytes before the line feed of a successful reply, as integers.
const OK = Buffer.from('+OK\r').readInt32BE();
const ONE = Buffer.from('\0:1\r').readInt32BE();

function command(...args) {
  return `*${args.length}\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join('')}`;
}

class Baseline {
  #ttl;
  #quorum;
  #servers;
  #unsent = '';
  #tokens = 0;
  // All servers get the same commands, which form a linked list. Each server has a cursor into it.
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
    this.#ask('EVAL', RELEASE, '1', '-', '-'); // Loads the script for EVALSHA.
  }

  /** Sends a command to all servers, and resolves when it has succeeded on a majority. */
  #ask(...args) {
    if (this.#unsent === '') process.nextTick(() => this.#send());
    this.#unsent += command(...args);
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
