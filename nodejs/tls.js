'use strict';
// TLS through Node.js: loads certificates and keys, and classifies connection failures.

const {
  crypto: { X509Certificate, createPrivateKey }, net, tls, util: { types: { isUint8Array } }, worker_threads: { MessageChannel },
} = require('./builtins.js');
const { errorText } = require('./errors.js');
const { DENIED, isDenied, shownPath } = require('./paths.js');
const { PemFile } = require('./pem_file.js');

const OPTIONS = { ca: 'tlsCaFile', cert: 'tlsCertFile', key: 'tlsKeyFile' };
// tls.connect() ignores these when it is given a socket, as it is here.
const SOCKET_OPTIONS = [
  'allowHalfOpen', 'autoSelectFamily', 'autoSelectFamilyAttemptTimeout', 'blockList', 'family', 'fd', 'hints', 'host', 'keepAlive',
  'keepAliveInitialDelay', 'localAddress', 'localPort', 'lookup', 'noDelay', 'onread', 'path', 'port', 'socket', 'timeout',
];
// These types are checked in advance, because Node.js would reject them only when the client connects.
const TYPES = { servername: 'string', checkServerIdentity: 'function', minDHSize: 'number' };
// enum rlk_tls_cause of lib/redis/tls_failure.h.
const OTHER = 1, NOT_SPOKEN = 2, VERSION = 3, WRONG_NAME = 4, UNKNOWN_CA = 5, SELF_SIGNED = 6, EXPIRED = 7, NOT_YET_VALID = 8;
const ALERT = 0x100;
const ALERTS = {
  HANDSHAKE_FAILURE: 40, BAD_CERTIFICATE: 42, UNSUPPORTED_CERTIFICATE: 43, CERTIFICATE_REVOKED: 44, CERTIFICATE_EXPIRED: 45,
  CERTIFICATE_UNKNOWN: 46, UNKNOWN_CA: 48, PROTOCOL_VERSION: 70, UNRECOGNIZED_NAME: 112, CERTIFICATE_REQUIRED: 116,
};
// The prefix in the code of an alert depends on the alert, and on the version of OpenSSL.
const ALERT_PREFIXES = ['SSLV3_ALERT', 'SSL/TLS_ALERT', 'TLS_ALERT', 'TLSV1_ALERT', 'TLSV13_ALERT', 'TLSV1'];
// Maps the error codes of Node.js to causes.
const CAUSES = new Map([
  ['ERR_SSL_WRONG_VERSION_NUMBER', NOT_SPOKEN],
  ['ERR_SSL_PACKET_LENGTH_TOO_LONG', NOT_SPOKEN],
  ['ERR_SSL_UNSUPPORTED_PROTOCOL', VERSION],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', UNKNOWN_CA],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', UNKNOWN_CA],
  ['SELF_SIGNED_CERT_IN_CHAIN', UNKNOWN_CA],
  ['CERT_SIGNATURE_FAILURE', UNKNOWN_CA],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', SELF_SIGNED],
  ['CERT_HAS_EXPIRED', EXPIRED],
  ['CERT_NOT_YET_VALID', NOT_YET_VALID],
  ...Object.entries(ALERTS).flatMap(([name, number]) => ALERT_PREFIXES.map((prefix) => [`ERR_SSL_${prefix}_${name}`, ALERT + number])),
]);
const ENCRYPTED_PEM = /^(-----BEGIN ENCRYPTED |Proc-Type: 4,ENCRYPTED)/m;

const keyProblem = (text, passphrase) => {
  try {
    createPrivateKey({ key: text, passphrase });
    return undefined;
  } catch {
    if (!ENCRYPTED_PEM.test(text)) return 'no PEM private key in it';
    return `the key is encrypted, ${passphrase === undefined ? 'but no passphrase was given' : 'and the passphrase is wrong'}`;
  }
};

const certificateProblem = (text) => {
  try {
    // X509Certificate also accepts DER, which a secure context ignores.
    return new X509Certificate(text.includes('-----BEGIN ') ? text : '') && undefined;
  } catch {
    return 'no PEM certificate in it';
  }
};

const alsoAccepting = (otherHosts) => (host, certificate) => {
  const error = tls.checkServerIdentity(host, certificate);
  return error && otherHosts.every((other) => tls.checkServerIdentity(other, certificate)) ? error : undefined;
};

/** Restores the Buffers of a certificate and its issuers, which arrive from another thread as Uint8Arrays. */
function restoreBuffers(certificate) {
  for (let each = certificate; each?.raw && !Buffer.isBuffer(each.raw); each = each.issuerCertificate) {
    for (const [name, value] of Object.entries(each)) if (isUint8Array(value)) each[name] = Buffer.from(value);
  }
  return certificate;
}

/** Calls the program's checkServerIdentity for a worker thread. Returns the members of its error, or undefined if there is none. */
function checkIdentity(options, host, certificate) {
  let error;
  try {
    error = options.checkServerIdentity(host, restoreBuffers(certificate));
  } catch (thrown) {
    error = thrown || true;
  }
  if (!error) return undefined;
  const texts = ['code', 'host', 'message', 'reason'].filter((name) => typeof error[name] === 'string').map((name) => [name, error[name]]);
  return { ...Object.fromEntries(texts), hasCertificate: Boolean(error.cert) };
}

/** Functions and objects of Node.js, such as a SecureContext, cannot be sent to another thread, or arrive empty. */
function checkSendable(name, value) {
  const refusal = { code: 'EINVAL', text: `option tls.${name}: cannot be sent to a worker thread`, servers: [] };
  if (value && (name === 'secureContext' || name === 'signal')) throw refusal;
  const { port1 } = new MessageChannel();
  try {
    port1.postMessage(value);
  } catch {
    throw refusal; // The message of Node.js would quote the value.
  } finally {
    port1.close();
  }
}

class Tls {
  #given;
  #verify;
  #files = {};
  #contents = {}; // A PemFile for each of the files.
  #isParsed = false;
  #last; // Options for connections, with what was read from the files.
  // The worker thread has the environment of its latest client, which must not turn off the checks of earlier ones.
  #wasStrict = process.env.NODE_TLS_REJECT_UNAUTHORIZED !== '0';

  /**
   * @param given the option `tls`.
   * @param verify(host, certificate) replaces checkServerIdentity in a worker thread. It resolves to the result of checkIdentity().
   */
  constructor(given = {}, verify = undefined) {
    this.#verify = verify;
    this.#given = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined && value !== null));
  }

  /** Throws { code, text } if an option cannot be sent to another thread. */
  save() {
    const given = Object.entries(this.#given).filter(([name]) => name !== 'checkServerIdentity' && !SOCKET_OPTIONS.includes(name));
    for (const [name, value] of given) checkSendable(name, value);
    return { given: Object.fromEntries(given), files: this.#files, contents: this.#contents, isOpen: this.#last !== undefined };
  }

  restore({ given, files, contents, isOpen }) {
    this.#given = given;
    this.#files = files;
    for (const [name, members] of Object.entries(contents)) this.#contents[name] = new PemFile(members);
    if (isOpen) this.#parse();
  }

  /** @param files the paths { ca, cert, key }. Throws if a file or an option cannot be used. */
  open(files, fileMax) {
    for (const [name, type] of Object.entries(TYPES)) {
      if (name in this.#given && typeof this.#given[name] !== type) throw new Error(`option tls.${name}: expected a ${type}`);
    }
    this.#files = Object.fromEntries(Object.entries(files).filter(([, file]) => file !== ''));
    this.#forEachFile((name, file) => { this.#contents[name] = PemFile.read(file, fileMax); });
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
    const ignored = SOCKET_OPTIONS.filter((name) => name in this.#given)
      .map((name) => `option tls.${name} is ignored, because the client opens its own sockets`);
    for (const [name, file] of Object.entries(this.#files)) {
      if (this.#given.secureContext) ignored.push(`${OPTIONS[name]} ${shownPath(file)} is ignored in favor of option tls.secureContext`);
      else if (name in this.#given) ignored.push(`option tls.${name} is ignored in favor of ${OPTIONS[name]} ${shownPath(file)}`);
    }
    return ignored.join('; ') || undefined;
  }

  get hasCertificate() { return Boolean(this.#last.cert ?? this.#last.pfx ?? this.#given.secureContext); }

  /** Adds the option and the path to what @action throws. */
  #forEachFile(action) {
    for (const [name, file] of Object.entries(this.#files)) {
      try {
        action(name, file);
      } catch (error) {
        throw new Error(`${OPTIONS[name]}: ${shownPath(file)}: ${isDenied(error) ? DENIED : errorText(error)}`);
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
      const wrong = name === 'key' ? keyProblem(options.key, options.passphrase) : certificateProblem(options[name]);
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

  /**
   * Starts TLS on a connected socket. The result emits 'trusted' once the handshake and the check of the certificate have succeeded.
   * @param otherHosts see host_tls_allow() in lib/wasm/host.h.
   */
  connect(socket, host, otherHosts) {
    const { servername } = this.#given;
    const name = (servername || host).replace(/%.*|\.$/, '');
    const defaults = otherHosts && !servername ? { checkServerIdentity: alsoAccepting(otherHosts) } : {};
    let unchecked; // The arguments of checkServerIdentity, which cannot wait for another thread.
    defaults.rejectUnauthorized = this.#isStrict();
    if (this.#verify) defaults.checkServerIdentity = (...values) => { unchecked = values; };
    // The certificate must match `host`. SNI does not allow IP addresses, and an empty servername turns it off.
    const secure = tls.connect({ ...defaults, ...this.#last, socket, host: name, servername: servername === '' || net.isIP(name) ? '' : name });
    return secure.once('secureConnect', () => unchecked ? this.#checkElsewhere(secure, ...unchecked) : secure.emit('trusted'));
  }

  #isStrict() { return this.#wasStrict || process.env.NODE_TLS_REJECT_UNAUTHORIZED !== '0'; }

  async #checkElsewhere(socket, host, certificate) {
    const error = await this.#verify(host, certificate);
    const rejects = (this.#given.rejectUnauthorized ?? this.#isStrict()) !== false;
    if (error && rejects) socket.destroy(Object.assign(new Error(), error, { cert: error.hasCertificate && certificate }));
    else if (!socket.destroyed) socket.emit('trusted');
  }
}

/** The hosts of a certificate. The common name counts only if there are no others. */
function namesOf({ subjectaltname = '', subject }) {
  const names = [...subjectaltname.matchAll(/(?:^|, )(?:DNS|IP Address):([^,]+)/g)].map(([, name]) => name);
  return names.length > 0 ? names : [subject?.CN ?? []].flat();
}

/** Why TLS has failed: `cause` and `names` as host_tls_failure() in lib/wasm/host.h needs them, and `text` for details. */
function failureOf(error) {
  if (error.code === 'ERR_TLS_CERT_ALTNAME_INVALID' && error.cert) return { cause: WRONG_NAME, names: [error.host, ...namesOf(error.cert)] };
  if (error.code === 'UNABLE_TO_GET_ISSUER_CERT') {
    return { cause: UNKNOWN_CA, text: 'the intermediate CA is known, but its root certificate is missing' };
  }
  return { cause: CAUSES.get(error.code) ?? OTHER, text: error.reason ?? errorText(error) };
}

module.exports = { Tls, checkIdentity, failureOf };
