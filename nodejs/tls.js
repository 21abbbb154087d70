'use strict';
// TLS by Node.js: certificates and keys from the options, and in what words a connection fails.

const { crypto: { X509Certificate, createPrivateKey }, net, tls } = require('./builtins.js');
const { wordsOf } = require('./errors.js');
const { DENIED, isDenied, shownPath } = require('./paths.js');
const { PemFile } = require('./pem_file.js');

const OPTIONS = { ca: 'tlsCaFile', cert: 'tlsCertFile', key: 'tlsKeyFile' };
// tls.connect() ignores these when it is given a socket, as it is here.
const OF_SOCKETS = [
  'allowHalfOpen', 'autoSelectFamily', 'autoSelectFamilyAttemptTimeout', 'blockList', 'family', 'fd', 'hints', 'host', 'keepAlive',
  'keepAliveInitialDelay', 'localAddress', 'localPort', 'lookup', 'noDelay', 'onread', 'path', 'port', 'socket', 'timeout',
];
// A wrong type of these would show only when the client connects.
const TYPES = { servername: 'string', checkServerIdentity: 'function', minDHSize: 'number' };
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

class Tls {
  #given;
  #files = {};
  #contents = {}; // A PemFile for each of the files.
  #isParsed = false;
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
    this.#forEachFile((name, file) => { this.#contents[name] = new PemFile(file, fileMax); });
    this.#parse();
  }

  /**
   * Reloads the files if they have changed, and returns whether it did. If it throws, the previous
   * certificates remain in use. The same contents are parsed only once, because a system's bundle
   * blocks the event loop for tens of milliseconds.
   */
  renew() {
    this.#forEachFile((name) => {
      if (this.#contents[name].refresh()) this.#isParsed = false;
    });
    if (this.#isParsed) return false;
    this.#parse();
    return true;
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

  /** Adds the option and the path to what @action throws. */
  #forEachFile(action) {
    for (const [name, file] of Object.entries(this.#files)) {
      try {
        action(name, file);
      } catch (error) {
        throw new Error(`${OPTIONS[name]}: ${shownPath(file)}: ${isDenied(error) ? DENIED : wordsOf(error)}`);
      }
    }
  }

  #parse() {
    this.#isParsed = true;
    const options = { ...this.#given };
    // An authority in the file need not be a root. Node.js ignores this before 20.18 and 22.9.
    if (this.#files.ca) options.allowPartialTrustChain ??= true;
    this.#forEachFile((name) => {
      options[name] = this.#contents[name].bytes;
      const wrong = name === 'key' ? isKey(options.key, options.passphrase) : isCertificate(options[name]);
      if (wrong) throw new Error(wrong);
    });
    if (this.#files.key && options.cert && !new X509Certificate(options.cert).checkPrivateKey(createPrivateKey(options))) {
      throw new Error(`tlsKeyFile: ${shownPath(this.#files.key)}: not the key of the certificate`);
    }
    try {
      this.#last = { ...options, secureContext: options.secureContext ?? tls.createSecureContext(options) };
    } catch (error) {
      throw new Error(`option tls: ${error.reason ?? error.message}`);
    }
  }

  /** From now on, all goes through TLS. */
  connect(socket, host) {
    const { servername } = this.#given;
    const name = (servername || host).replace(/%.*|\.$/, '');
    // The certificate must be for `host`. SNI has no addresses, and an empty servername turns it off.
    return tls.connect({ ...this.#last, socket, host: name, servername: servername === '' || net.isIP(name) ? '' : name });
  }
}

/** Why a connection with TLS has failed. */
function faultOf(error) {
  const text = `${error.reason ?? ''} ${error.code ?? ''}`;
  if (error.code === 'UNABLE_TO_GET_ISSUER_CERT') {
    return 'the intermediate CA is known, but its root certificate is missing: add it to tlsCaFile or tls.ca';
  }
  if (/SELF_SIGNED|UNABLE_TO/.test(error.code)) return `${error.message}: see tlsCaFile`;
  return FAULTS.find(([pattern]) => pattern.test(text))?.[1] ?? error.reason ?? wordsOf(error);
}

module.exports = { Tls, faultOf };
