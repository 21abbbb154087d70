'use strict';
// Checks the types of the program's arguments. The library validates their values.
//
// Each function returns plain copies without undefined members, which can be sent to a worker thread.

// Unlike instanceof, these also recognize objects from another vm context.
const { isGeneratorFunction, isGeneratorObject, isProxy, isUint8Array } = require('./builtins.js').util.types;
const { optionNames } = require('./client.js');
const { RedlockError, warn } = require('./errors.js');
const { URL_FORM, classOf, isForeignOption, isRedisClient, typeOf, unknownOption } = require('./hints.js');
const { isSignal } = require('./signals.js');

const GENERATOR = 'a generator would run after the lock is released: iterate over it inside the function that you pass to using()';
const DURATIONS = new Set([
  'atRisk', 'connectTimeout', 'maxHold', 'maxTtl', 'nodeTimeout', 'quorumWait', 'reconnectMax', 'reconnectMin', 'retryMax', 'retryMin',
  'timeout', 'ttl', 'wait',
]);
const PACKAGE_OPTIONS = ['keep', 'signal', 'timeout', 'worker']; // Options that the package handles without the library.
const NESTED = ['credentialsFile', 'signal', 'tls']; // Their values may be objects.

const refuse = (message, lock) => { throw new RedlockError('EINVAL', message, lock); };
const expected = (subject, what, value, lock) => refuse(`${subject}: expected ${what}, got ${typeOf(value)}`, lock);
const isText = (value) => typeof value === 'string' || isUint8Array(value);
const textOf = (value) => typeof value === 'string' ? value : Buffer.from(value).toString();
const listOf = (value) => Array.isArray(value) ? Array.from(value) : [value];

// ---- Names and tokens ----

/** Returns the name of a lock for messages. Several names are joined with commas. */
function nameOf(names) {
  if (typeof names === 'string') return names;
  return listOf(names).map((name) => isText(name) ? textOf(name) : expected('name', 'a string, a Uint8Array, or an array of them', name))
    .join(', ');
}

function oneNameOf(name) {
  return isText(name) ? textOf(name) : expected('name', 'a string or a Uint8Array', name);
}

/** Converts the token option to what lock.token returns: a string, unless that would change its bytes. */
function tokenOf(token) {
  if (!isUint8Array(token)) return token;
  const text = textOf(token);
  return Buffer.from(text).equals(token) ? text : new Uint8Array(token);
}

function checkLabel(label) {
  if (label !== undefined && typeof label !== 'string') expected('label', 'a string', label);
  if (label?.includes('\0')) refuse('label: expected a string without a NUL character');
}

// ---- Options ----

/** Rejects objects such as a Map, a promise or a URL, which would otherwise pass for empty options. */
function isOptions(value) {
  return typeof value === 'object' && value !== null && classOf(value) === 'Object' && typeof value.then !== 'function' &&
    !isRedisClient(value);
}

const isPlain = (object) => Object.getPrototypeOf(object) === Object.prototype && !isProxy(object) &&
  Object.getOwnPropertyNames(object).length === Object.keys(object).length;

/** The members that `{ ...object }` leaves out, with their descriptors. */
function* hiddenMembers(object) {
  for (let owner = object; owner !== null; owner = Object.getPrototypeOf(owner)) {
    for (const [name, member] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
      if (!(name in Object.prototype) && !(owner === object && member.enumerable)) yield [name, member];
    }
  }
}

function memberOf(object, name) {
  const value = object[name];
  return typeof value === 'function' ? value.bind(object) : value;
}

const ignored = new Set();

/**
 * Reads the options from a class instance or a proxy, which may also have unrelated methods and getters.
 * @param isAlone no servers were given, so a getter such as `host` may be meant to name them.
 */
function readInstance(object, isAlone) {
  const copy = { ...object }, known = [...optionNames(), ...PACKAGE_OPTIONS];
  for (const name of known) copy[name] = memberOf(object, name);
  for (const [name, { get, value, enumerable }] of hiddenMembers(object)) {
    if (name in copy || !(get || (enumerable && typeof value !== 'function'))) continue;
    if (isAlone && isForeignOption(name) && object[name] !== undefined) refuse(unknownOption(name));
    if (!ignored.has(name)) warn(`${unknownOption(name)}; it is ignored, because it is inherited or a getter`);
    ignored.add(name);
  }
  return copy;
}

function valueOf(name, value) {
  if (typeof value === 'number') return value > 0 && DURATIONS.has(name) ? Math.ceil(value) : value;
  if (typeof value === 'symbol') return {};
  if (typeof value !== 'object' || value === null || isUint8Array(value) || NESTED.includes(name)) return value;
  // No option accepts this value. Pass a placeholder, which can be sent to a worker thread, and let the library report
  // what it expects.
  return Array.isArray(value) ? [] : {};
}

function readOptions(given, lock, isAlone = false) {
  if (given === undefined) return {};
  if (typeof given === 'number' && lock !== undefined) refuse('options: expected an object such as { ttl: 5000 }, got a number', lock);
  if (!isOptions(given)) expected('options', 'an object', given, lock);
  const options = isPlain(given) ? { ...given } : readInstance(given, isAlone);
  for (const name of Object.keys(options)) {
    if (options[name] === undefined) delete options[name];
    else options[name] = valueOf(name, options[name]);
  }
  return options;
}

function checkSignal(signal, lock) {
  // The signal may come from another vm context, which has its own AbortSignal class.
  if (signal !== undefined && !isSignal(signal)) expected('option signal', 'an AbortSignal', signal, lock);
}

/** The options of acquire() and adopt(). */
function lockOptions(given, lock) {
  const options = readOptions(given, lock);
  checkSignal(options.signal, lock);
  if (options.worker !== undefined) refuse('option worker: only valid in new Redlock()', lock);
  return options;
}

/** The arguments of using(), after the names. */
function usingArguments(given, work, lock) {
  if (typeof given === 'function' && work === undefined) [given, work] = [undefined, given];
  if (typeof work !== 'function') refuse(`expected a function to run under the lock, got ${typeOf(work)}`, lock);
  if (isGeneratorFunction(work)) refuse(GENERATOR, lock);
  const { keep = false, ...options } = lockOptions(given, lock);
  if (typeof keep !== 'boolean') expected('option keep', 'true or false', keep, lock);
  // Check this now. Otherwise it would fail only after the work is done, and the lock would stay held.
  if (keep && (options.shared || options.permits)) refuse('option keep: cannot be combined with shared or permits', lock);
  return { options: { renew: true, ...options }, keep, work };
}

function checkResult(result, lock) {
  if (isGeneratorObject(result)) refuse(GENERATOR, lock);
}

// ---- Clients ----

function urlOf(server) {
  const url = classOf(server) === 'URL' ? server.href : server;
  if (typeof url !== 'string') refuse(`servers: expected a URL or a list of them, got ${typeOf(server)}: ${URL_FORM}`);
  if (url.includes('\0')) refuse('servers: expected URLs without a NUL character');
  return url;
}

/** Servers may be left out. Only a string is split at its commas: a URL object may have one in its password. */
function serversAndOptions(servers, options) {
  if (options === undefined && (servers === null || isOptions(servers))) [servers, options] = [undefined, servers];
  if (servers !== undefined) servers = typeof servers === 'string' ? urlOf(servers) : listOf(servers).map(urlOf);
  return [servers, options ?? undefined];
}

/** Errors quote a path, so it must not be the secret that belongs in the file. */
function pathOf(name, file) {
  if (!isText(file)) expected(`option ${name}`, 'a path', file);
  const path = textOf(file);
  if (/\n|-----BEGIN |:\/\/.*(@|password=)/.test(path)) refuse(`option ${name}: expected the path of a file, not its contents or a URL`);
  return path;
}

function readTls(given) {
  if (typeof given === 'boolean') refuse('option tls: expected an object, got a boolean: for TLS, write rediss:// in the URLs');
  if (!isOptions(given)) expected('option tls', 'an object', given);
  const tls = { ...given };
  for (const [name] of hiddenMembers(given)) {
    if (typeof given[name] !== 'function' || ['checkServerIdentity', 'pskCallback'].includes(name)) tls[name] = memberOf(given, name);
  }
  // Node.js would quote the value.
  if (typeof (tls.passphrase ?? '') !== 'string') expected('option tls.passphrase', 'a string', tls.passphrase);
  return tls;
}

/** The arguments of a new client. */
function clientArguments(...all) {
  const [servers, given] = serversAndOptions(...all);
  const options = readOptions(given, undefined, servers === undefined), { credentialsFile, tls, worker } = options;
  if (worker !== undefined && typeof worker !== 'boolean') expected('option worker', 'true or false', worker);
  if (tls !== undefined) options.tls = readTls(tls);
  if (credentialsFile !== undefined) options.credentialsFile = listOf(credentialsFile).map((file) => pathOf('credentialsFile', file));
  for (const name of ['tlsCaFile', 'tlsCertFile', 'tlsKeyFile']) {
    if (options[name] !== undefined) pathOf(name, options[name]);
  }
  return [servers, options];
}

/** The arguments of setNodes(). */
function changeArguments(...all) {
  const [servers, given] = serversAndOptions(...all);
  const { signal, timeout = Infinity, ...others } = readOptions(given, undefined, servers === undefined);
  checkSignal(signal);
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) refuse(unknownOption(unknown));
  if (typeof timeout !== 'number' || !(timeout >= 0)) refuse('option timeout: expected a non-negative number');
  return { servers, signal, timeout };
}

module.exports = { changeArguments, checkLabel, checkResult, clientArguments, lockOptions, nameOf, oneNameOf, tokenOf, usingArguments };
