'use strict';
// Errors and warnings. Whatever they quote, each is a single line.

const { getSystemErrorMap } = require('./builtins.js').util;

const SYSTEM = getSystemErrorMap();

const NAME_MAX = 100;
const CONTROLS = /[\p{Cc}\u2028\u2029]/gu;

function escapeOne(character) {
  const hex = character.charCodeAt(0).toString(16);
  return hex.length > 2 ? `\\u${hex}` : `\\x${hex.padStart(2, '0')}`;
}

const oneLine = (text) => text.replace(CONTROLS, escapeOne);

/** The name of a lock, as it is shown in a log. */
const shown = (name) => oneLine(name.length > NAME_MAX ? `${name.slice(0, NAME_MAX)}...` : name);

class RedlockError extends Error {
  /**
   * Programs may also call this like the constructor of Error, with a message and options.
   * @param lock name of the lock, or undefined.
   */
  constructor(code, message, lock, servers = [], lists = []) {
    if (typeof message === 'string') {
      super(lock === undefined ? oneLine(message) : `lock '${shown(lock)}': ${oneLine(message)}`);
      this.code = code;
    } else {
      super(code, message);
    }
    this.lock = lock;
    this.servers = servers;
    this.lists = lists;
  }

  get name() { return 'RedlockError'; }
}

/** @param why as client.js reports it. */
function errorOf({ code: its, text, servers, lists, option, server }, lock, code = its) {
  return Object.assign(new RedlockError(code, text, lock, servers, lists), option && { option }, server && { server });
}

/** Returns a copy, because @cause may refer to @error, and a chain of causes must not be circular. */
const withCause = (error, cause) => Object.assign(new RedlockError(error.message, { cause }), error);

/** Returns the description of a system error such as ECONNREFUSED, or else the error's message. */
const errorText = (error) => SYSTEM.get(error.errno)?.[1] ?? error.message;

const warn = (text) => process.emitWarning(oneLine(text), 'RedlockWarning');

module.exports = { RedlockError, errorOf, shown, warn, withCause, errorText };
