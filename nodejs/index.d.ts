/**
 * Distributed locks on Redis or Valkey, using the Redlock algorithm. A client holds a lock once a
 * majority of its servers (a quorum) has granted it. A server "votes" when its answer counts toward
 * that quorum. A lock is a lease, which expires after its TTL unless it is renewed.
 *
 * All durations are in milliseconds, and fractions are rounded up. Passing `undefined` for an
 * option or an optional argument selects its default. A client option that is passed to a lock, or
 * the reverse, is rejected with `EINVAL`. Only `ttl` is valid in both places.
 */

declare global {
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

/**
 * The reason for an error or an aborted signal. The codes are those of the C library, without the
 * `REDLOCK_` prefix.
 */
export type RedlockErrorCode =
  /**
   * Another client holds the lock or was competing for it, and `wait` was 0 or `unlessHeld` was
   * set. Try again later. Only with `unlessHeld` does this prove that another client got the lock.
   */
  | 'EHELD'
  /**
   * Another client still held the lock when `wait` ran out. Handle it like `EHELD`, except with
   * `unlessHeld`, where it means that no holder was confirmed and the job may run nowhere.
   * `setNodes()` also uses this code when its `timeout` runs out.
   */
  | 'ETIMEDOUT'
  /**
   * Too few servers can vote for this client, although another client may still get the lock. Raise
   * an alert, and check the servers that the message names, for example with `redlock status`.
   */
  | 'ENOQUORUM'
  /**
   * The lease expired before the lock was released or extended. Stop the work, because another
   * client may have done it too.
   */
  | 'EEXPIRED'
  /**
   * The lock was deleted on the servers. Stop the work, because another client may have done it
   * too.
   */
  | 'ELOST'
  /**
   * A client with different servers or a different `maxTtl` may hold the lock, or any setting
   * differs and `mismatch` is 'refuse'. Give all clients the same settings.
   */
  | 'EMISMATCH'
  /**
   * The lease was not renewed and is about to expire. Stop the work. This code appears as the
   * reason of `lock.signal`, and then as the error of `using()`.
   */
  | 'EATRISK'
  /** The lock is busy with another call, or is already held. Fix the program. */
  | 'EBUSY'
  /** Another call canceled this one. No action is needed. */
  | 'ECANCELED'
  /** The client was drained or closed. No action is needed. */
  | 'ECLOSED'
  /** An argument or option is invalid. Fix the program. */
  | 'EINVAL'
  /** The options are incompatible with each other or with these servers. Fix the program. */
  | 'EUNSUPPORTED'
  /**
   * A key that a read lock or a fenced lock needs holds other data, which the library leaves
   * unchanged. The message names the key. Choose another name or `keyFormat`.
   */
  | 'EOTHERDATA'
  /** Out of memory. */
  | 'ENOMEM'
  /** The system could not provide random bytes for an owner token. */
  | 'EENTROPY'
  /** An internal error in the library has shut down the client, and its locks are lost. */
  | 'EFAULT';

/** One server's response to a request. */
export interface ServerAnswer {
  /** The server's address: host:port, or the path of a Unix socket. */
  readonly address: string;
  /**
   * The outcome of the request. 'held' means that another client holds the lock, and 'missing' that
   * the lock to renew or release was not there. 'withheld' means that the server cannot vote yet,
   * because it is new or was restarted.
   */
  readonly vote: 'none' | 'granted' | 'held' | 'missing' | 'error' | 'timed out' | 'unreachable' | 'withheld';
  /** The time until the other client's lease expires, or until the server can vote. */
  readonly remaining?: number;
  /** Why the server did not vote. */
  readonly error?: string;
}

/**
 * The vote count for one list of servers: how many it has, how many must agree, and how many did. A
 * client usually has one list. While its servers are being changed, it has an old and a new list,
 * and needs a majority of each. See `Redlock.setNodes()`.
 */
export interface ServerList {
  readonly servers: number;
  readonly needed: number;
  readonly agreed: number;
}

/**
 * The type of the errors that this package throws. The message explains the cause, and the
 * description of each `RedlockErrorCode` explains what to do.
 */
export class RedlockError extends Error {
  readonly code: RedlockErrorCode;
  /** The name of the lock. Multiple names are separated by commas. */
  readonly lock?: string;
  /** Each server's answer. Empty if no server was asked. */
  readonly servers: readonly ServerAnswer[];
  /** The vote count for each list of servers. */
  readonly lists: readonly ServerList[];
  /** For `EINVAL`, the option or argument that is invalid, such as `'maxTtl'`, if it is known. */
  readonly option?: string;
  /** The position of the invalid URL in the list of servers, counting from 1. */
  readonly server?: number;
  /** Set by `using()` to the error that the work threw while the lease was at risk or lost. */
  readonly cause?: unknown;
}

export interface Credentials {
  user?: string;
  password: string;
}

type Pem = string | Uint8Array | readonly (string | Uint8Array)[];

/**
 * Options for `tls.connect()`. Socket options, such as `host`, `port`, `timeout` and `lookup`, are
 * ignored with a `RedlockWarning`. A `secureContext`, a `signal` and a `pskCallback` cannot be sent
 * to the worker thread: see `ClientOptions.worker`.
 *
 * The client also warns if a file such as `tlsCaFile` overrides an option here, or if
 * `secureContext` overrides a file.
 */
export interface TlsOptions {
  /** The certificate authorities to trust. Default: those that Node.js trusts. */
  ca?: Pem;
  /** The client certificate. */
  cert?: Pem;
  /** The private key of the client certificate. */
  key?: Pem | readonly (string | Uint8Array | { pem: string | Uint8Array; passphrase?: string })[];
  passphrase?: string;
  /**
   * The name that every server's certificate must have. It is also sent for SNI, unless it is ''.
   * Default: the host in each URL.
   */
  servername?: string;
  // With unknown instead of any, interfaces such as tls.ConnectionOptions would not be assignable.
  [option: string]: any;
}

/** Options for `new Redlock()`. They apply to all locks of the client. */
export interface ClientOptions {
  // BEGIN generated by ./dev generate: typescript ttl_ms max_ttl_ms guard key_format credentials_file tls_ca_file tls_cert_file tls_key_file *
  /** Length of a lease. Default 10000. */
  ttl?: number;
  /**
   * Longest TTL that any client of these servers uses. It must be the same in all clients. Default
   * 60000.
   */
  maxTtl?: number;
  /**
   * The restart guard, which determines when a new or restarted server can vote. Such a server may
   * have lost locks that are still held.
   *
   * - 'on' (the default): after `maxTtl`. Servers that have already been running for that long
   *   usually grant the first lock immediately, but for a single remote server the delay starts
   *   when the first client connects. For tests on disposable servers, give all clients a short
   *   `maxTtl`.
   * - 'off': immediately, so two clients could hold the same lock.
   * - 'durable': immediately, which is unsafe if a server ever restarts without its data. A
   *   Sentinel or Cluster URL is still guarded.
   */
  guard?: 'on' | 'off' | 'durable';
  /**
   * Format of a lock's key on the servers, such as 'lock:%s'. All clients must use the same format.
   * Default '%s'.
   */
  keyFormat?: string;
  /**
   * File with the user name and password, which is read again for each new connection. If the
   * servers have different credentials, give a list with one file per URL.
   */
  credentialsFile?: string | readonly string[];
  /**
   * PEM file of the certificate authorities to trust for rediss:// URLs. By default, those of
   * Node.js are trusted. The three TLS files take precedence over `tls.ca`, `tls.cert` and
   * `tls.key`, and each can be up to 16 MiB.
   */
  tlsCaFile?: string;
  /** PEM file with the client's certificate, for rediss:// URLs. */
  tlsCertFile?: string;
  /** PEM file with the private key of the client's certificate. */
  tlsKeyFile?: string;
  /**
   * How long to wait for a server's reply. A later reply does not count as a vote. The default is
   * `ttl` / 20, but at least 50 and at most 500.
   */
  nodeTimeout?: number;
  /** Prefix of the connection names in CLIENT LIST. Default 'libredlock'. */
  clientName?: string;
  /**
   * Short description of the program, which `redlock status` shows for the holder of a lock. The
   * default is the program's name.
   */
  purpose?: string;
  /** Maximum clock drift between any two machines, in parts per million. Default 10000. */
  driftPpm?: number;
  /** Percentage of the TTL that must remain for an acquire to succeed. Default 20. */
  minValidityPercent?: number;
  /**
   * Initial backoff when the client polls instead of queueing. It doubles with each failure. The
   * actual delays are random, and can be shorter. Default 5.
   */
  retryMin?: number;
  /** Maximum delay between attempts when the client polls instead of queueing. Default 250. */
  retryMax?: number;
  /**
   * Initial backoff for reconnecting to a server. It doubles with each failure. The actual delays
   * are random, and can be shorter. Default 50.
   */
  reconnectMin?: number;
  /** Maximum delay before reconnecting to a server. Default 5000. */
  reconnectMax?: number;
  /** Timeout for connecting to a server, including the handshake. Default 2000. */
  connectTimeout?: number;
  /** Maximum number of unanswered requests per server. Default 65536. */
  maxInFlight?: number;
  /**
   * Maximum number of times that a lease is handed over between this client's own locks before
   * other clients get a turn. Default 16.
   */
  handMax?: number;
  /**
   * Set this if a running server can take over an address, as in the failover of a managed service.
   * The startup delay then applies even to servers that are durable or have been running for a long
   * time. Default false.
   */
  nodeMayChange?: boolean;
  /**
   * Poll for a held lock instead of joining the queue. Set this if another lock library competes
   * for the same locks. Default false.
   */
  waitInPauses?: boolean;
  /** Ignore the votes of servers whose INFO has no run_id. Default false. */
  refuseUnseenFailovers?: boolean;
  /**
   * Let servers vote that cannot be checked for lost locks, for example because they deny INFO. Two
   * clients may then hold one lock. Default false.
   */
  acceptUnseenFailovers?: boolean;
  /**
   * What to do if other clients use different servers, a different `keyFormat` or a different
   * `maxTtl`. With 'tell', the client logs one warning for each mismatch, and takes no lock that a
   * client with the same `keyFormat` may hold. With 'refuse', `acquire()` rejects with EMISMATCH
   * for every lock while the mismatch lasts. With 'ignore', the client disregards other clients and
   * they disregard it, so a lock can have two holders. Default 'tell'.
   */
  mismatch?: 'tell' | 'refuse' | 'ignore';
  // END generated
  /**
   * Called before each new connection to get the user and password. `server` has the same form as
   * `ServerAnswer.address`.
   */
  credentials?: (server: string) => Credentials | Promise<Credentials>;
  /**
   * Options for connections to rediss:// servers, such as certificates and keys held in memory.
   * This option does not turn TLS on. If no server has a rediss:// URL, the client throws `EINVAL`
   * rather than send a password to another machine, also from `setNodes()`.
   *
   * At an IP address that a Sentinel group or Cluster announces, a certificate for a host in its
   * URL is accepted too, unless you set `servername` or `checkServerIdentity`.
   */
  tls?: TlsOptions;
  /** Receives one line for each decision of the client. */
  trace?: (line: string) => void;
  /**
   * For health checks. Called without an argument when enough servers can vote, including the first
   * time, and with an error that explains why when too few can. A server that hangs is noticed only
   * when a lock sends it a request.
   * @example
   * let problem = 'not connected yet';
   * const redlock = new Redlock({ onQuorum: (why) => { problem = why?.message; } });
   * const health = () => problem ? { status: 503, text: problem } : { status: 200, text: 'ok' };
   */
  onQuorum?: (why?: RedlockError) => void;
  /**
   * By default, the client runs in a worker thread that all clients share, so leases are renewed
   * even while JavaScript blocks the event loop. Signal listeners cannot run during that time, so
   * check `lock.held` regularly. Where the thread cannot be used, the client runs on the main
   * thread and prints a `RedlockWarning`.
   *
   * - false: always run on the main thread, which saves latency and memory. A lease is then lost
   *   if your code blocks for more than 15% of the TTL per turn, or with Sentinel or a Cluster,
   *   for more than a tenth of the TTL or a second.
   * - true: make the constructor throw if it can tell that the thread cannot be used.
   */
  worker?: boolean;
}

/**
 * Options for a single call of `acquire()`, `using()` or `adopt()`. Only `ttl` has a client-wide
 * default, so pass the others in each call.
 */
export interface LockOptions {
  /** The length of the lease, at most the client's `maxTtl`. Default: the client's `ttl`. */
  ttl?: number;
  /** The maximum time to wait for the lock. Pass 0 to try only once. Default Infinity. */
  wait?: number;
  /**
   * The maximum time to wait while too few servers can vote, after which the call rejects with
   * `ENOQUORUM`. The time spent waiting for another holder is limited only by `wait`. Use it in
   * request handlers, for example with 1000. Pass 1 to reject immediately. Default Infinity.
   */
  quorumWait?: number;
  /** Cancels the wait. The call then rejects with the signal's reason. */
  signal?: AbortSignal;
  /**
   * Whether to renew the lease until the lock is released. By default, `using()` always renews, and
   * `acquire()` renews unless you have set `token`, or `ttl` for the lock or its client. Unlike
   * `renew: true`, that default of `acquire()` does not keep the process alive, and stops when the
   * lock is garbage-collected, unless you have read `lock.signal`.
   */
  renew?: boolean;
  /** Makes the lease expire after this time, even if it is being renewed. Default: no limit. */
  maxHold?: number;
  /** Requests a fencing token. See `lock.fence`. Default false. */
  fence?: boolean;
  /** Acquires the lock as a reader, together with any other readers. Default false. */
  shared?: boolean;
  /** The number of holders that the lock allows at the same time. See `lock.permit`. */
  permits?: number;
  /**
   * An owner token to use instead of a random one. Any process that knows it can `adopt()` the
   * lock. Use a new one for each acquisition: see "Reusing a token" in docs/leases.md.
   */
  token?: string | Uint8Array;
  /**
   * Stops waiting, with `EHELD`, as soon as another client is known to hold the lock. Confirming
   * that can take a third of the holder's TTL, even if `wait` is 0. Skip the work only for `EHELD`.
   * Default false.
   */
  unlessHeld?: boolean;
  /**
   * How much of the lease is left when `lock.signal` fires. Default: a third of `ttl`, or of
   * `maxHold` if that is shorter.
   */
  atRisk?: number;
  /**
   * Called about once a second while the lock waits, with an error that explains why.
   *
   * Without this option, the client prints a `RedlockWarning` if a lock has waited for two seconds
   * because of the startup delay (see `guard`), or for three seconds because too few servers can
   * vote for another reason. It prints each of the two at most once a minute.
   */
  onWaiting?: (why: RedlockError) => void;
}

export interface UsingOptions extends LockOptions {
  /**
   * Keeps the lock held until its lease expires instead of releasing it, even if the work throws.
   * Use it for a job that several processes start but only one should run. Also set `unlessHeld`
   * and `wait`, and choose a `ttl` longer than `wait` plus the clock skew between the machines.
   * Like a release, it makes `using()` reject if the lock was lost. Default false.
   */
  keep?: boolean;
}

/** Options for `Redlock.setNodes()`. */
export interface ChangeOptions {
  /**
   * Cancels only the wait. The client keeps its current servers, and switches as soon as it can.
   */
  signal?: AbortSignal;
  /**
   * The maximum time to wait, after which `setNodes()` rejects with `ETIMEDOUT` and each server's
   * reason. As with `signal`, the change continues in the background. Default Infinity.
   */
  timeout?: number;
}

/** A lock that this client has acquired. */
export class Lock {
  private constructor();
  /** The name of the lock. Multiple names are separated by commas. */
  readonly name: string;
  /** Whether the lease is currently valid. Reading it contacts no server. */
  readonly held: boolean;
  /** The time until the lease expires unless it is renewed, or 0 if the lock is not held. */
  readonly validity: number;
  /**
   * The fencing token, a number greater than that of every earlier holder. It is 0 if the lock is
   * not held, was adopted, or does not have the `fence` option.
   */
  readonly fence: number;
  /**
   * The number of this holder's permit, starting at 0. It is -1 if the lock is not held or the
   * `permits` option was not set.
   */
  readonly permit: number;
  /**
   * The owner token, or undefined if the lock is not held. Keep it secret, because any process that
   * knows it can `adopt()` the lock. A generated token that you have read here gives no control
   * over any later lease.
   *
   * If the `token` option contained bytes that are not valid UTF-8, this is a Uint8Array with those
   * bytes, despite its declared type.
   */
  readonly token: string | undefined;
  /**
   * Fires when the lease has not been renewed and is about to expire, or when it has expired or
   * been lost. It does not fire when you release the lock. Its reason is a `RedlockError`.
   */
  readonly signal: AbortSignal;
  /** Renews the lease for its full TTL. If this fails, the lease keeps its previous expiry time. */
  extend(): Promise<void>;
  /** Releases the lock. Afterward, the lock is no longer held, even if the call rejects. */
  release(): Promise<void>;
  /**
   * Gives up the lock without releasing it on the servers. It stays locked until its lease expires,
   * and another process or thread can `adopt()` it. Like `release()`, it rejects if the lock was
   * not held to the end. It resolves if too few servers answer, because the lease was still valid.
   *
   * To pass the lease on, read `token` (and `fence`), await this call, and only if it succeeds,
   * send them to one process, once. Any other way can give the lock two holders: see "Passing a
   * lease to another process" in docs/leases.md.
   */
  leave(): Promise<void>;
  /**
   * Releases the lock at the end of an `await using` block. In every other respect it is a lock
   * from `acquire()`: with a `ttl` it needs `renew: true`, and `close()` releases it at once.
   */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The current holder of a lock, as returned by `Redlock.peek()`. */
export interface Holder {
  /** The time until the lease expires unless it is renewed, or undefined if it never expires. */
  readonly remaining?: number;
  /** Whether the lock is held by readers. */
  readonly shared: boolean;
}

/** The name of a lock, or an array of up to 16 names. */
type Names = string | Uint8Array | readonly (string | Uint8Array)[];
/** A URL object, declared so that neither the DOM types nor the Node.js types are needed. */
type UrlObject = { readonly href: string; readonly searchParams: unknown };
type Servers = string | UrlObject | readonly (string | UrlObject)[];
type Work<T> = (signal: AbortSignal, lock: Lock) => Promise<T> | T;

/**
 * A client that is connected to all servers. Create one and share it within the process. A client
 * that is no longer referenced is closed when it is garbage-collected, which does not happen while
 * it holds a lock or has a call in progress.
 *
 * With `cluster` or `worker_threads`, create a client in each process and each worker thread,
 * because clients and locks cannot be sent between them. To pass a lease on, see `Lock.leave()`.
 */
export class Redlock {
  /**
   * Creates a client, which connects in the background.
   * @param servers One or more URLs, such as 'rediss://:PASSWORD@HOST:6379'. Pass a comma-separated
   * string, a URL object, or an array of strings or URL objects. Default: the servers in the
   * REDLOCK_NODES environment variable, or else those in the settings file. '|' separates an old
   * and a new list (see `setNodes()`). A group that fails over has one URL, which must not be split
   * at its commas: 'redis+sentinel://HOST,HOST,HOST/NAME' or
   * 'redis+cluster://HOST[,HOST...][?voters=3]'. For TLS, write 'rediss' in place of 'redis'.
   */
  constructor(servers?: Servers, options?: ClientOptions);
  /** Creates a client for the servers in REDLOCK_NODES, or else those in the settings file. */
  constructor(options: ClientOptions);
  /**
   * Waits for the lock, and holds it until it is released or its lease expires. The lease is
   * renewed unless you have chosen a `ttl` or a `token`: see `LockOptions.renew`.
   * @param names A name, or an array of up to 16 names, which are locked either all together or not
   * at all.
   */
  acquire(names: Names, options?: LockOptions): Promise<Lock>;
  /**
   * Acquires the lock, calls `work`, and releases the lock. The lease is renewed while `work` runs,
   * and `signal` fires if renewal fails. It also fires, with the code `ECLOSED`, when the client is
   * closed or the process exits.
   *
   * If `signal` fires before `work` has finished (or has released or left the lock itself), the
   * call rejects with the signal's reason, even if `work` returns normally. It also rejects if the
   * release finds that the lock was lost. In both cases, an error thrown by `work` becomes the
   * `cause` of a copy of the `RedlockError`, unless it is the signal's reason itself. Otherwise,
   * the call settles with the result or error of `work`.
   *
   * `work` is not called if the signal has already fired. If `work` is a generator function or
   * returns a generator, which would run after the release, the call rejects with `EINVAL`.
   * @param names A name, or an array of up to 16 names, which are locked either all together or not
   * at all.
   */
  using<T>(names: Names, work: Work<T>): Promise<T>;
  /** Like `using(names, work)`, but with options, such as a limit for the wait. */
  using<T>(names: Names, options: UsingOptions | undefined, work: Work<T>): Promise<T>;
  /**
   * Takes over a lease that another process has given up with `leave()`. Set `token` to the token
   * that it sent afterward. Adoption is not exclusive, so only one call may use that token. If the
   * call rejects, it has released nothing.
   */
  adopt(names: Names, options: LockOptions & { token: string | Uint8Array }): Promise<Lock>;
  /**
   * Reports whether any client currently holds the lock, and for how long. Resolves to undefined if
   * the lock is free. A semaphore counts as held while any of its permits is, with the time until
   * the first of them expires.
   */
  peek(name: string | Uint8Array): Promise<Holder | undefined>;
  /**
   * Switches the client to other servers without giving up the locks that it holds. Call it when
   * the list of servers has changed, for example on SIGHUP. It resolves once a majority of the new
   * servers can vote and the client is using them. Until then, the client keeps its current
   * servers. If it rejects, the error's `lists` show how many servers of each list are needed and
   * how many agreed.
   *
   * A new list is rejected unless its majorities overlap with those of the current list. To make a
   * larger change, first give **all** clients both lists, as in
   * 'redis://old1,redis://old2,redis://old3 | redis://new1,redis://new2,redis://new3', and only
   * then give any client the new list alone.
   * @param servers The same as for the constructor. If omitted, the settings are read again.
   */
  setNodes(servers?: Servers, options?: ChangeOptions): Promise<void>;
  setNodes(options: ChangeOptions): Promise<void>;
  /**
   * Returns the client's metrics in the Prometheus text format.
   * @param label If given, each metric has the label client="LABEL".
   */
  metrics(label?: string): Promise<string>;
  /**
   * Lets the program finish the work for which it holds locks, before it calls `close()`. Once
   * `drain()` has been called, `acquire()` and `using()` reject with `ECLOSED`, including calls
   * that are already waiting. It resolves when the client holds no more locks. If you run out of
   * time, call `close()` early, which makes `drain()` reject.
   * @example
   * process.once('SIGTERM', async () => { // Also close your HTTP server here.
   *   await redlock.drain();
   *   await redlock.close();
   * });
   */
  drain(): Promise<void>;
  /**
   * Releases the locks from `acquire()` and `adopt()`, and closes the connections. To keep such a
   * lock held until its lease expires, call `lock.leave()` first.
   *
   * For a running `using()`, it aborts the signal and stops renewing. It then waits until the work
   * has ended and the lock is released, or until the lease has expired. With `keep`, or if the work
   * itself calls `close()`, it does not wait, and the lock stays held until its lease expires.
   *
   * When the process exits, all locks are released without waiting for any work, unless it is
   * killed by an unhandled signal or the client belongs to a worker thread that is terminated. With
   * TLS and `worker: false`, await `close()` before you call `process.exit()`.
   */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
