'use strict';
// TLS by Node.js: certificates and keys from the options, and in what words a connection fails.

const { crypto: { X509Certificate, createPrivateKey }, fs, net, tls } = require('./builtins.js');
const { now } = require('./clock.js');
const { wordsOf } = require('./errors.js');
const { DENIED, isDenied, shownPath } = require('./paths.js');

const OPTIONS = { ca: 'tlsCaFile', cert: 'tlsCertFile', key: 'tlsKeyFile' };
// tls.connect() ignores these when it is given a socket, as it is here.
const OF_SOCKETS = [
  'allowHalfOpen', 'autoSelectFamily', 'autoSelectFamilyAttemptTimeout', 'blockList', 'family', 'fd', 'hints', 'host', 'keepAlive',
  'keepAliveInitialDelay', 'localAddress', 'localPort', 'lookup', 'noDelay', 'onread', 'path', 'port', 'socket', 'timeout',
];
// A wrong type of these would show only when the client connects.
const TYPES = { servername: 'string', checkServerIdentity: 'function', minDHSize: 'number' };
const CHUNK = 65536;
const PIPE_MS = 5000, PIPE_PAUSE_MS = 5; // How long the writer of a pipe may take.
// By what OpenSSL calls them.
const FAULTS = [
  [/certificate.required|handshake.failure/i, 'the server asks for a client certificate: see tlsCertFile'],
  [/wrong.version.number|packet.length|record/i, 'no TLS on that port'],
  [/unknown.ca|bad.certificate|alert.certificate/i, 'the server does not accept the client certificate: see tlsCertFile'],
];

const isKey = (text, passphrase) => {
  try {
    createPrivateKey({ key: text, passphrase });
    return undefined;
  } catch (error) {
    return error.code === 'ERR_MISSING_PASSPHRASE' ? 'the key is encrypted, but no passphrase was given' : 'no PEM private key in it';
  }
};

const isCertificate = (text) => {
  try {
    return new X509Certificate(text) && undefined;
  } catch {
    return 'no PEM certificate in it';
  }
};

/** As fs.readSync(). A pipe that has a writer, but no data yet, is waited for until @end. */
function readSome(fd, buffer, end) {
  for (;;) {
    try {
      return fs.readSync(fd, buffer);
    } catch (error) {
      if (error.code !== 'EAGAIN') throw error;
      if (now() > end) throw new Error(`the writer of the pipe did not finish within ${PIPE_MS / 1000} s`);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PIPE_PAUSE_MS);
    }
  }
}

/** Throws if the file has more than @max bytes. A pipe without a writer is empty. */
function readFile(file, max) {
  const fd = fs.openSync(file, fs.constants.O_RDONLY | (fs.constants.O_NONBLOCK ?? 0));
  try {
    const chunks = [], buffer = Buffer.alloc(CHUNK), end = now() + PIPE_MS;
    for (let sum = 0, size; (size = readSome(fd, buffer, end)) > 0;) {
      sum += size;
      if (sum > max) throw new Error(`larger than ${max / 2 ** 20} MiB`);
      chunks.push(Buffer.from(buffer.subarray(0, size)));
    }
    return Buffer.concat(chunks);
  } finally {
    fs.closeSync(fd);
  }
}

class Tls {
  #given;
  #files = {};
  #fileMax;
  #last; // Options for connections, with what was read from the files.

  /** @param given the option `tls`. */
  constructor(given = {}) {
    this.#given = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined && value !== null));
  }

  /** @param files by the names of `tls.connect()`. Throws if one of them, or an option, cannot be used. */
  open(files, fileMax) {
    for (const [name, type] of Object.entries(TYPES)) {
      if (name in this.#given && typeof this.#given[name] !== type) throw new Error(`option tls.${name}: expected a ${type}`);
    }
    this.#files = Object.fromEntries(Object.entries(files).filter(([, file]) => file !== ''));
    this.#fileMax = fileMax;
    this.#load();
  }

  /** Which options have no effect although the client uses TLS; undefined if there are none. */
  get warning() {
    const ignored = OF_SOCKETS.filter((name) => name in this.#given)
      .map((name) => `option tls.${name} is ignored, because the client opens its own sockets`);
    for (const [name, file] of Object.entries(this.#files)) {
      if (this.#given.secureContext) ignored.push(`${OPTIONS[name]} ${shownPath(file)} is ignored in favor of option tls.secureContext`);
      else if (name in this.#given) ignored.push(`option tls.${name} is ignored in favor of ${OPTIONS[name]} ${shownPath(file)}`);
    }
    return ignored.join('; ') || undefined;
  }

  #load() {
    const options = { ...this.#given };
    for (const [name, file] of Object.entries(this.#files)) {
      try {
        // A pipe can be read only once.
        options[name] = this.#last && !fs.statSync(file).isFile() ? this.#last[name] : readFile(file, this.#fileMax);
        const wrong = name === 'key' ? isKey(options.key, options.passphrase) : isCertificate(options[name]);
        if (wrong) throw new Error(wrong);
      } catch (error) {
        throw new Error(`${OPTIONS[name]}: ${shownPath(file)}: ${isDenied(error) ? DENIED : wordsOf(error)}`);
      }
    }
    if (this.#files.key && options.cert && !new X509Certificate(options.cert).checkPrivateKey(createPrivateKey(options))) {
      throw new Error(`tlsKeyFile: ${shownPath(this.#files.key)}: not the key of the certificate`);
    }
    try {
      this.#last = { ...options, secureContext: options.secureContext ?? tls.createSecureContext(options) };
    } catch (error) {
      throw new Error(`option tls: ${error.reason ?? error.message}`);
    }
  }

  /** From now on, all goes through TLS. Files may have been renewed. */
  connect(socket, host) {
    try {
      this.#load();
    } catch {
      // They are being written at this moment: go on with what there was.
    }
    const { servername } = this.#given;
    const name = (servername || host).replace(/%.*|\.$/, '');
    // The certificate must be for `host`. SNI has no addresses, and an empty servername turns it off.
    return tls.connect({ ...this.#last, socket, host: name, servername: servername === '' || net.isIP(name) ? '' : name });
  }
}

/** Why a connection with TLS has failed. */
function faultOf(error) {
  const text = `${error.reason ?? ''} ${error.code ?? ''}`;
  if (/SELF_SIGNED|UNABLE_TO/.test(error.code)) return `${error.message}: see tlsCaFile`;
  return FAULTS.find(([pattern]) => pattern.test(text))?.[1] ?? error.reason ?? wordsOf(error);
}

module.exports = { Tls, faultOf };
