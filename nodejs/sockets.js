'use strict';
// The sockets of one client: names, connections and TLS by Node.js, and user and password for the library to log in with.

const builtins = require('./builtins.js');
const { setImmediate } = require('./clock.js');
const { askFor } = require('./credentials.js');
const { wordsOf } = require('./errors.js');
const { outside } = require('./outside.js');
const { Tls, failureOf } = require('./tls.js');

const { net } = builtins;

const READABLE = 1, WRITABLE = 2; // As uv.h has them.
const AGAIN = -6, FAILED = -29; // EAGAIN and EIO of WASI.
// The numbers of WASI for the errors that the library tells apart.
const ERRNOS = new Map(Object.entries({
  EACCES: 2, ECONNREFUSED: 14, ECONNRESET: 15, EHOSTUNREACH: 23, EMFILE: 33, ENETUNREACH: 40, ENFILE: 41, ENOENT: 44, EPIPE: 64,
}));
const IN_HANDSHAKE = 0x200, ASKED = 0x400; // As lib/wasm/host.h has them.
const KEEP_ALIVE_MS = 15000;
const LINGER_MS = 5000; // How long a closed socket waits for a server that does not read.

/** Closes a connection without waiting for what Node.js has buffered. `raw` is the socket under TLS, if there is any. */
function destroy({ socket, raw, to, resets }) {
  if (resets && to.port) raw.resetAndDestroy();
  socket?.destroy();
}

class Sockets {
  #sockets = [];
  #postponed = []; // Until start(); undefined from then on.
  #secrets = new Map(); // Of a server: what to log in with, or why there is nothing.

  /**
   * @param ready(fd, events) notifies the library; returns whether it has waited for that.
   * @param settled() when the library knows all that has come.
   */
  constructor({ tls: options, credentials }, ready, settled) {
    this.tls = new Tls(options);
    this.ask = credentials;
    this.ready = ready;
    this.settled = settled;
  }

  /** Nothing reaches the network before this, so a client that only checks its options leaves nothing behind. */
  start() {
    const postponed = this.#postponed;
    if (postponed === undefined) return;
    this.#postponed = undefined;
    for (const act of postponed) act();
  }

  // ---- Names ----

  /** @param found(addresses, why, exists) */
  resolve(name, found) {
    if (this.#postponed) {
      this.#postponed.push(() => this.resolve(name, found));
      return;
    }
    builtins.dns.lookup(name, { all: true }, (error, list) => {
      if (error) found([], wordsOf(error), error.code !== 'ENOTFOUND');
      else found(list.map(({ address }) => address), 'it has no address', true);
    });
  }

  // ---- User and password ----

  async #fetch(server) {
    await null; // The library is at work now, and the function of the program may call it.
    const { user, password, why } = await askFor(this.ask, server);
    this.#secrets.set(server, why === undefined ? { text: `${user}\0${password}\0`, isNew: true } : { why, isNew: true });
  }

  /** For a log-in, which has to go on at once. */
  secretOf(server) {
    const secret = this.#secrets.get(server) ?? { why: 'not available yet' };
    if (!secret.isNew) this.#fetch(server); // It is there when the library tries again.
    secret.isNew = false; // Two connections may begin at the same time, and log in with it.
    return secret;
  }

  // ---- Connections ----

  connect(host, port) {
    let fd = this.#sockets.indexOf(undefined);
    if (fd < 0) fd = this.#sockets.length;
    const to = port === 0 ? { path: host } : { host, port, noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS };
    this.#sockets[fd] = { fd, to, chunks: [], at: 0, connected: false, ended: false, fault: undefined, isSecure: false, handshake: false };
    return fd;
  }

  begin(fd, server) {
    const it = this.#sockets[fd];
    if (this.#postponed) this.#postponed.push(() => this.#begin(it, server));
    else this.#begin(it, server);
  }

  #begin(it, server) {
    const connect = () => { if (this.#sockets[it.fd] === it) this.#connect(it); };
    // An answer that came too late for one attempt serves the next one.
    if (this.ask && !this.#secrets.get(server)?.isNew) this.#fetch(server).then(connect);
    else connect();
  }

  #connect(it) {
    it.socket = it.raw = outside(net.connect, it.to);
    it.socket.once('connect', () => {
      it.connected = true;
      this.#serve(it);
      // The library may have begun with TLS, which reads by itself.
      if (it.socket && !it.handshake) it.socket.on('data', (chunk) => this.#take(it, chunk));
    });
    this.#listen(it, it.socket);
  }

  #listen(it, socket) {
    socket.unref();
    socket.on('error', (error) => {
      const errno = ERRNOS.get(error.code);
      it.fault ??= { errno: errno ?? -FAILED, text: wordsOf(error), ...(it.isSecure && !errno && failureOf(error)) };
      this.#serve(it);
    });
    socket.on('end', () => {
      it.ended = true;
      this.#serve(it);
    });
    socket.on('close', () => {
      if (it.socket !== socket) return;
      it.ended = true;
      this.#serve(it);
    });
  }

  #take(it, chunk) {
    it.chunks.push(chunk);
    this.#serve(it);
  }

  // What a system would say of it when it polls.
  #events(it) {
    return (it.chunks.length > 0 || it.ended || it.fault ? READABLE : 0) | (it.connected || it.fault ? WRITABLE : 0);
  }

  #serve(it) {
    const isOpen = () => this.#sockets[it.fd] === it;
    if (!isOpen()) return;
    this.ready(it.fd, this.#events(it));
    while (isOpen() && it.chunks.length > 0 && this.ready(it.fd, READABLE));
    this.settled();
  }

  /** The library waits for something new; it may be so already. */
  watch(fd, events) {
    const it = this.#sockets[fd];
    if ((this.#events(it) & events) !== 0) setImmediate(() => this.#serve(it));
  }

  /** @param memory where to. */
  read(fd, memory) {
    const it = this.#sockets[fd];
    const [chunk] = it.chunks;
    if (chunk === undefined) return it.fault ? FAILED : it.ended ? 0 : AGAIN;
    const size = Math.min(memory.length, chunk.length - it.at);
    memory.set(it.at === 0 && size === chunk.length ? chunk : chunk.subarray(it.at, it.at + size));
    it.at += size;
    if (it.at === chunk.length) {
      it.chunks.shift();
      it.at = 0;
    }
    return size;
  }

  write(fd, memory) {
    const it = this.#sockets[fd];
    if (it.fault || it.ended) return FAILED;
    it.socket.write(Buffer.from(memory));
    return 0;
  }

  faultOf(fd) { return this.#sockets[fd].fault; }

  /** Node.js cannot set SO_LINGER in advance, so a socket that is still open when the process ends is not reset. */
  resetOnClose(fd) { this.#sockets[fd].resets = true; }

  close(fd) {
    const it = this.#sockets[fd];
    const { socket, connected, handshake, resets } = it;
    this.#sockets[fd] = undefined;
    // A server that hangs would hold up the end of a connection that has just begun.
    if (!connected || handshake || resets) {
      destroy(it);
      return;
    }
    // What was written last still leaves.
    if (socket.writableLength > 0) outside(() => socket.setTimeout(LINGER_MS, () => socket.destroy()));
    socket.destroySoon();
  }

  /** The library has a fault, and reads from them no more. */
  end() {
    for (const it of this.#sockets.splice(0)) if (it) destroy(it);
  }

  // ---- TLS ----

  allowTlsHost(fd, host) { (this.#sockets[fd].otherHosts ??= []).push(host); }

  startTls(fd, host) {
    const it = this.#sockets[fd];
    it.isSecure = it.handshake = true;
    it.socket = outside(() => this.tls.connect(it.socket, host, it.otherHosts));
    this.#listen(it, it.socket);
    // If a write is pending, a failed handshake is reported as EPROTO, without the code of OpenSSL.
    it.socket.cork();
    it.socket.once('keylog', () => { it.hasCipher = true; });
    it.socket.once('secureConnect', () => {
      it.handshake = false;
      it.socket.uncork();
    });
    it.socket.on('data', (chunk) => this.#take(it, chunk));
  }

  tlsFailureOf(fd) {
    const { fault, handshake, hasCipher } = this.#sockets[fd];
    // Node.js does not report a request for a certificate. But once the cipher is agreed, a server has little else to object to.
    const asked = fault?.cause && hasCipher && !this.tls.hasCertificate;
    return (fault?.cause ?? 0) | (handshake ? IN_HANDSHAKE : 0) | (asked ? ASKED : 0);
  }

  isInHandshake(fd) { return this.#sockets[fd]?.handshake ?? false; }
}

module.exports = { Sockets };
