'use strict';
// A client that runs in the current thread. The caller assigns an ID to each lock and each other request, and is
// notified through report(id, event, why, answer):
//
//   'acquired', 'extended', 'released'           the operation has finished; @why is set if it failed
//   'atRisk', 'lost', 'waiting'                  as the library reports them
//   'peeked', 'metrics', 'drained', 'changed'    the request has finished; its result is in @answer
//   'trace', 'quorum', 'closed', 'broken'        events of the client itself
//   'warning'                                    a line for the log, in @why
//
// @why is { code, text, servers, lists, option, server }, where the last three are optional.

const { path, util: { types: { isUint8Array } } } = require('./builtins.js');
const { typeOf, unknownOption } = require('./hints.js');
const { Machine } = require('./machine.js');
const { DENIED } = require('./paths.js');
const { Table } = require('./table.js');

const OPERATIONS = { acquire: 0, extend: 1, release: 2, keep: 3 }; // enum rlk_operation
const EVENTS = [ // enum rlk_notice
  'acquired', 'extended', 'released', 'atRisk', 'lost', 'waiting', 'closed', 'quorum', 'drained', 'changed', 'warning',
];
const RESULTS = { acquire: 'acquired', extend: 'extended', release: 'released', keep: 'released' };
const SCOPES = { release: 1, keep: 2 }; // enum redlock_scope
const JAVASCRIPT = 2; // enum redlock_spelling
const CLOSED = { code: 'ECLOSED', text: 'the client is closed', servers: [] };
const PACKAGE_OPTIONS = { client: ['worker'], lock: ['signal'] }; // Options that the package handles without the library.

let known; // Maps the names of the library's options to their indexes.

function readOptionTable(machine) {
  const table = { client: new Map(), lock: new Map() }, { exports } = machine;
  for (let i = 0, name; (name = machine.text(exports.optionName(i))) !== ''; i++) {
    if (name === 'scope') table.scope = i; // Only the package sets it.
    else table[exports.optionOfLock(i) ? 'lock' : 'client'].set(name, i);
  }
  return table;
}

function optionNames() {
  known ??= readOptionTable(new Machine({}));
  return [...known.client.keys(), ...known.lock.keys()];
}

function misplaced(kind, name) {
  if (name === 'keep') return 'option keep: only valid in using()';
  if (kind === 'client' && (known.lock.has(name) || name === 'signal')) return `option ${name}: only valid in acquire() and using()`;
  if (kind === 'lock' && known.client.has(name)) return `option ${name}: only valid in new Redlock()`;
  return unknownOption(name);
}

class Client {
  warning; // A warning about options that have no effect, for the caller to print.
  #machine;
  #leases = new Table(); // Maps the caller's IDs to the library's lease pointers.
  #scopes = new Set(); // The IDs of the leases that belong to a call of using().

  /**
   * Like open(), this throws { code, text, servers } if something is wrong.
   * @param worked() is called after each turn of the library's event loop.
   * @param saved what save() has returned in another thread. The client is then open already.
   */
  constructor(options, report, worked, saved) {
    this.report = report;
    const reports = this.#reporters();
    this.#machine = new Machine(options, (kind, a, b, c) => reports[kind](a, b, c), worked, saved);
    known ??= readOptionTable(this.#machine);
  }

  /** Call this between open() and start(). */
  save() { return this.#machine.save(); }

  /** Connects to the servers. */
  start() { this.#machine.wake(); }

  /** Validates the arguments and reads the files, without connecting. */
  open(servers, options) {
    const { exports } = this.#machine;
    const files = options.credentialsFile?.map((file) => path.resolve(file));
    const texts = this.#set('client', { ...options, tls: options.tls !== undefined, credentialsFile: files?.join('\n') });
    const status = this.#withServers(servers, (urls, count) => exports.open(urls, count, JAVASCRIPT));
    for (const text of texts) exports.release(text);
    // A client with its own URLs does without a settings file that is denied.
    if (status !== 0) throw this.#error(servers === undefined || files?.includes(this.#machine.denied));
    const warning = exports.warning();
    this.warning = warning === 0 ? this.#machine.sockets.tls.warning : this.#machine.text(warning);
  }

  #withServers(servers, use) {
    const list = Array.isArray(servers);
    const urls = servers === undefined ? 0 : this.#machine.copy(list ? `${servers.join('\0')}\0` : String(servers));
    this.#machine.denied = undefined;
    const status = use(urls, list ? servers.length : 0);
    this.#machine.exports.release(urls);
    return status;
  }

  #code(status) { return this.#machine.text(this.#machine.exports.statusName(status)).slice('REDLOCK_'.length); }

  /** @param needsFile whether the call fails if the permission model of Node.js has denied it a file. */
  #error(needsFile = false) {
    if (this.#machine.fault) return this.#machine.fault;
    const { exports, denied } = this.#machine;
    const text = this.#machine.text(exports.errorText()) + (needsFile && denied ? ` (${DENIED})` : '');
    const option = this.#machine.text(exports.errorOption()) || undefined;
    return { code: this.#code(exports.errorStatus()), text, servers: [], option, server: exports.errorNode() || undefined };
  }

  /** Sets the options. Returns the allocated strings, which the caller frees once the library has copied them. */
  #set(kind, options) {
    const { exports } = this.#machine;
    const texts = [];
    exports.begin();
    for (const name of Object.keys(options)) {
      const value = options[name];
      if (value === undefined || PACKAGE_OPTIONS[kind].includes(name)) continue;
      const which = known[kind].get(name);
      const expected = which === undefined ? undefined : this.#setOne(which, value, texts);
      if (which === undefined || expected) {
        for (const text of texts) exports.release(text);
        throw { code: 'EINVAL', text: expected ? `option ${name}: ${expected}` : misplaced(kind, name), servers: [], option: expected && name };
      }
    }
    return texts;
  }

  /** Sets one option. Returns an error message, or undefined on success. */
  #setOne(which, value, texts) {
    const { exports } = this.#machine;
    let expected;
    if (typeof value === 'number') {
      expected = exports.setNumber(which, value);
    } else if (typeof value === 'boolean') {
      expected = exports.setFlag(which, value ? 1 : 0);
    } else if (typeof value === 'function' || value?.isFunction) { // See sendable() in remote.js.
      expected = exports.setFunction(which);
    } else if (typeof value === 'string' || isUint8Array(value)) {
      const text = Buffer.from(value);
      texts.push(this.#machine.copy(text));
      expected = exports.setText(which, texts.at(-1), text.length);
    } else {
      expected = exports.expected(which);
    }
    if (expected === 0) return undefined;
    const words = this.#machine.text(expected);
    return typeof value === 'number' ? `expected ${words}` : `expected ${words}, got ${value?.isFunction ? 'a function' : typeOf(value)}`;
  }

  // ---- Locks ----

  /**
   * @param what 'acquire', or 'extend' to adopt the lease of another process.
   * @param scope for using(), how it ends: 'release' or 'keep'.
   */
  begin(id, what, names, options, scope) {
    let lease;
    try {
      lease = this.#lease(id, names, options, scope);
    } catch (error) {
      this.report(id, RESULTS[what], error);
      return;
    }
    this.#leases.set(id, lease);
    if (scope) this.#scopes.add(id);
    this.act(id, what);
  }

  #lease(id, names, options, scope) {
    const machine = this.#machine;
    const list = Array.isArray(names) ? names : [names];
    const texts = this.#set('lock', options);
    if (scope) machine.exports.setNumber(known.scope, SCOPES[scope]);
    const at = machine.copyAll(list);
    const lease = machine.exports.lease(id, at + 4 * list.length, at, list.length);
    machine.exports.release(at);
    for (const text of texts) machine.exports.release(text);
    if (lease === 0) throw this.#error();
    return lease;
  }

  /** Returns undefined if there is no such lease, because it has failed before a request arrived, or the process is exiting. */
  #call(name, id, value) {
    const lease = this.#leases.get(id);
    return lease === undefined ? undefined : this.#machine.call(name, lease, value);
  }

  #change(name, id, value) {
    const status = this.#call(name, id, value);
    this.#machine.wake();
    return status;
  }

  #failure(status) { return status === 0 ? undefined : status === undefined ? CLOSED : this.#error(); }

  act(id, what) {
    const why = this.#failure(this.#change('start', id, OPERATIONS[what]));
    if (why) this.report(id, RESULTS[what], why);
  }

  cancel(id) { this.#change('cancel', id); }
  /** Confirms that the program has received the lock that it asked to adopt. */
  confirm(id) { this.#call('confirm', id); }
  /** The program has dropped the lock without releasing it. */
  forsake(id) { this.#change('forsake', id); }
  /** close() is about to be called from inside the scope of this lock. */
  outlast(id) { this.#call('outlast', id); }

  drop(id) {
    this.#change('drop', id);
    this.#leases.delete(id);
    this.#scopes.delete(id);
  }

  /** Releases the locks of using(), whose work ends with the process. */
  endScopes() { for (const id of this.#scopes) this.drop(id); }

  held(id) { return this.#call('held', id) === 1; }
  /** Returns the error code that explains why the lease is no longer held, or undefined if there is none. */
  ending(id) {
    const status = this.#call('ending', id) ?? 0;
    if (status === 0) return undefined;
    return status === -1 ? 'EFAULT' : this.#code(status); // See Machine.call().
  }
  validity(id) { return this.#call('validity', id) ?? 0; }
  /** Returns the time of clock() at which the validity ends, or 0 if the lease is not held. */
  expiry(id) { return this.#call('expiry', id) ?? 0; }
  /** Returns 0 if the lease is not renewed, 2 if it is only by default, and otherwise 1. */
  renewal(id) { return this.#call('renewal', id) ?? 0; }
  fence(id) { return this.#call('fence', id) ?? 0; }
  permit(id) { return this.#call('permit', id) ?? -1; }
  /** Returns the token for the program, and ensures that no later lease reuses it. */
  token(id) { return this.#text('token', id); }
  /**
   * Returns the state of a lease for caching. If the program reads the cached token, call token()
   * before the release.
   */
  copy(id) {
    return {
      until: this.expiry(id), renewal: this.renewal(id), fence: this.fence(id),
      permit: this.permit(id), token: this.#text('undisclosedToken', id),
    };
  }
  #text(getter, id) {
    const at = this.#call(getter, id);
    return at > 0 ? this.#machine.text(at) : undefined;
  }

  // ---- The client ----

  peek(id, name) {
    const encoded = Buffer.from(name);
    const status = this.#machine.with(encoded, (at) => this.#machine.call('peek', at, encoded.length, id));
    if (status !== 0) this.report(id, 'peeked', this.#error());
    this.#machine.wake();
  }

  metrics(id, label) {
    const at = label === undefined ? 0 : this.#machine.copy(label);
    const text = this.#machine.call('metrics', at);
    this.report(id, 'metrics', undefined, this.#machine.text(text));
    this.#machine.exports.release(text);
    this.#machine.exports.release(at);
  }

  setNodes(id, servers) {
    const status = this.#withServers(servers, (urls, count) => this.#machine.call('setNodes', urls, count, id));
    if (status !== 0) this.report(id, 'changed', this.#error(servers === undefined));
    this.#machine.wake();
  }

  /** Stops waiting for setNodes(), which then fails with each server's reason. */
  leaveNodes(id) {
    this.#machine.call('leaveNodes', id);
    this.#machine.wake();
  }

  drain(id) {
    if (this.#machine.call('drain', id) !== 0) this.report(id, 'drained', this.#error());
    this.#machine.wake();
  }

  close() {
    this.#machine.call('close');
    this.#machine.wake();
  }

  closeNow() {
    try {
      this.endScopes();
    } catch {} // The stack is nearly full, so those leases expire.
    this.#machine.closeNow();
  }

  // ---- Events from the WebAssembly instance ----

  #why(why) {
    return why && { code: this.#code(why.status), text: why.why, servers: why.servers, lists: why.lists };
  }

  // Not the initializer of a field, where Rollup's CommonJS plugin would replace `this`.
  #reporters() {
    return {
      event: (id, event, why) => {
        if (EVENTS[event] === 'closed') this.#machine.stop();
        this.report(id, EVENTS[event], this.#why(why));
      },
      peeked: (id, why, holder) => this.report(id, 'peeked', this.#why(why), holder),
      trace: (line) => this.report(undefined, 'trace', undefined, line),
      broken: (fault) => this.report(undefined, 'broken',
        { code: 'EFAULT', text: `a fault in the library has ended the client: ${fault.message}`, servers: [] }),
    };
  }
}

module.exports = { Client, optionNames };
