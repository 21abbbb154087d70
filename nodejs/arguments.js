'use strict';
// What the program may pass. Whether a value makes sense for a lock is for the library to say.

const { isUint8Array } = require('node:util').types; // Of any context.
const { RedlockError } = require('./errors.js');

const refuse = (words, lock) => { throw new RedlockError('EINVAL', words, lock); };
const isText = (value) => typeof value === 'string' || isUint8Array(value);

/** The bytes of a name or a token; undefined if it is neither a text nor bytes. */
const bytesOf = (value) => isText(value) ? Buffer.from(value) : undefined;

/** The names of a lock, for people. */
function nameOf(names) {
  const list = Array.isArray(names) ? names : [names];
  if (!list.every(isText)) refuse('name: expected a text, a Uint8Array, or a list of them');
  return list.map((name) => typeof name === 'string' ? name : bytesOf(name).toString()).join(', ');
}

function oneNameOf(name) {
  return isText(name) ? nameOf(name) : refuse('name: expected a text or a Uint8Array');
}

function checkLabel(label) {
  if (label !== undefined && typeof label !== 'string') refuse('label: expected a text');
}

function checkOptions(options, lock) {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) refuse('options: expected an object', lock);
  return options;
}

function checkLockOptions(options, lock) {
  const { signal } = checkOptions(options, lock);
  // It may be of another context, with an AbortSignal of its own.
  if (signal !== undefined && typeof signal?.throwIfAborted !== 'function') refuse('option signal: expected an AbortSignal', lock);
  return options;
}

/** Servers may be left out. */
function serversAndOptions(servers, options) {
  if (options === undefined && typeof servers === 'object' && !Array.isArray(servers) && !ArrayBuffer.isView(servers)) {
    [servers, options] = [undefined, servers];
  }
  const isList = Array.isArray(servers) && servers.every((server) => typeof server === 'string');
  if (servers !== undefined && typeof servers !== 'string' && !isList) refuse('servers: expected a URL, or a list of them');
  return [servers, checkOptions(options ?? {})];
}

/** The arguments of a new client. */
function clientArguments(...given) {
  const [servers, options] = serversAndOptions(...given);
  const { tls, worker } = options;
  if (tls !== undefined && (typeof tls !== 'object' || tls === null)) refuse('option tls: expected an object');
  if (worker !== undefined && typeof worker !== 'boolean') refuse('option worker: expected true or false');
  return [servers, options];
}

/** The arguments of setNodes(). */
function changeArguments(...given) {
  const [servers, options] = serversAndOptions(...given);
  const { signal, timeout = Infinity, ...others } = checkLockOptions(options);
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) refuse(`option ${unknown}: there is no such option`);
  if (typeof timeout !== 'number' || !(timeout >= 0)) refuse('option timeout: expected a number, and not a negative one');
  return { servers, signal, timeout };
}

module.exports = { bytesOf, changeArguments, checkLabel, checkLockOptions, clientArguments, nameOf, oneNameOf };
