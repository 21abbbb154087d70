'use strict';

const { getSystemErrorMap } = require('node:util');

const SYSTEM = getSystemErrorMap();

const NAME_MAX = 100;

const shorten = (name) => name.length > NAME_MAX ? `${name.slice(0, NAME_MAX)}...` : name;

class RedlockError extends Error {
  /** @param lock name of the lock, or undefined. */
  constructor(code, words, lock, servers = [], lists = []) {
    super(lock === undefined ? words : `lock '${shorten(lock)}': ${words}`);
    this.code = code;
    this.lock = lock;
    this.servers = servers;
    this.lists = lists;
  }

  get name() { return 'RedlockError'; }
}

/** @param why as client.js reports it. */
const errorOf = (why, lock, code = why.code) => new RedlockError(code, why.text, lock, why.servers, why.lists);

/** What Node.js calls ECONNREFUSED, or ENOENT, in words. */
const wordsOf = (error) => SYSTEM.get(error.errno)?.[1] ?? error.message;

/** The name of a lock or a file may have any characters. */
const warn = (text) => process.emitWarning(text.replace(/\p{Cc}/gu, '?'), 'RedlockWarning');

module.exports = { RedlockError, errorOf, warn, wordsOf };
