'use strict';
// Hints for error messages about invalid arguments. Any value may be a secret, so only its type is shown.

const URL_FORM = "pass the servers as URLs in the first argument, as in new Redlock(['redis://USER:PASSWORD@HOST:6379'])";
const SENTINEL_FORM = "for Sentinel, pass one URL, as in new Redlock('redis+sentinel://HOST,HOST,HOST/NAME')";
const CLUSTER_FORM = "for a Cluster, pass one URL, as in new Redlock('redis+cluster://HOST:6379')";

// Options of ioredis, node-redis, node-redlock and redis-semaphore.
const HINTS = new Map([
  ['host hostname port path protocol url urls uri socket servers nodes client clients redis connection', URL_FORM],
  ['password username user pass auth', "put it in the URLs, as in 'redis://USER:PASSWORD@HOST:6379', or use the credentials option"],
  ['db database', "put it in the URLs, as in 'redis://HOST:6379/2'"],
  ['ssl', 'for TLS, write rediss:// in the URLs'],
  ['sentinels sentinelRootNodes', SENTINEL_FORM],
  ['sentinelUsername sentinelPassword', "put it at the end of the redis+sentinel:// URL, as in '?sentinel_username=USER&sentinel_password=PASSWORD'"],
  ['rootNodes', CLUSTER_FORM],
  ['keyPrefix prefix', "use the client's keyFormat option, as in 'PREFIX%s'"],
  ['retryCount retries acquireAttemptsLimit acquireTimeout timeout', 'use the wait option of acquire() and using(), in milliseconds'],
  ['retryDelay retryJitter retryInterval', 'the servers notify waiting clients; to limit the wait, use the wait option of acquire() and using()'],
  ['driftFactor', "use the client's driftPpm option, which is 10000 for a factor of 0.01"],
  ['automaticExtensionThreshold refreshInterval', 'using() and the renew option extend a lease after each third of its ttl'],
  ['duration lockTimeout', 'use the ttl option, in milliseconds'],
  ['commandTimeout', "use the client's nodeTimeout option"],
  ['connectionName', "use the client's clientName option"],
].flatMap(([names, hint]) => names.split(' ').map((name) => [name, hint])));

const isRedisClient = (value) => typeof value?.sendCommand === 'function';

/** Returns the built-in class, such as 'Map' or 'URL', even across vm contexts. User-defined classes give 'Object'. */
function classOf(value) {
  const text = Object.prototype.toString.call(value);
  if (text === '[object Object]') return 'Object';
  const tag = text.slice('[object '.length, -1);
  if (typeof globalThis[tag] === 'function') return tag;
  return [Symbol.iterator, Symbol.asyncIterator].some((symbol) => symbol in Object(value)) ? 'Iterator' : 'Object';
}

function typeOf(value) {
  if (value === undefined || value === null) return String(value);
  if (typeof value !== 'object') return `a ${typeof value}`;
  if (isRedisClient(value)) return 'a client from another Redis library';
  if (typeof value.then === 'function') return 'a promise (is an await missing?)';
  const name = classOf(value);
  return name === 'Object' ? 'an object' : `${/^[AEIO]/.test(name) ? 'an' : 'a'} ${name}`;
}

/**
 * Returns the message for an unknown option. If keys and values were mixed up, the name may be a URL with a password.
 */
function unknownOption(name) {
  if (!/^[\w$-]{1,40}$/.test(name)) return `options: one of the keys is not an option name${name.includes('://') ? `: ${URL_FORM}` : ''}`;
  return `option ${name}: no such option${HINTS.has(name) ? `: ${HINTS.get(name)}` : ''}`;
}

const isForeignOption = (name) => HINTS.has(name);

module.exports = { URL_FORM, classOf, isForeignOption, isRedisClient, typeOf, unknownOption };
