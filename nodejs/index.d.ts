/**
 * A lock over independent Redis or Valkey servers: one process at a time does a job. A server votes when its answer counts, and a lock
 * needs the votes of a majority. Times are in milliseconds.
 */

declare global {
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

/** What went wrong, or why a signal fired. The names are those of the C library, without REDLOCK_. */
export type RedlockErrorCode =
  /** Another client has the lock, and `wait` was 0 or `unlessHeld` is set. Leave the work to that client, or try later. */
  | 'EHELD'
  /** Another client still had the lock when `wait` was over: as for EHELD. Or the `timeout` of `setNodes()` is over. */
  | 'ETIMEDOUT'
  /** Too few servers can vote for this client, though another may get the lock. Raise an alarm, and run `redlock status`. */
  | 'ENOQUORUM'
  /** The lease ended before the lock was released or extended. Stop: another client may have done the same work. */
  | 'EEXPIRED'
  /** The lock was deleted on the servers. Stop: another client may have done the same work. */
  | 'ELOST'
  /**
   * Other clients use other servers, another `keyFormat` or another `maxTtl`, and `mismatch` is 'refuse'. Give all clients the same
   * settings.
   */
  | 'EMISMATCH'
  /** Only as the reason of a signal: the lease was not renewed, and ends soon. Stop the work. */
  | 'EATRISK'
  /** The lock is busy with another call, or is held already. Correct the program. */
  | 'EBUSY'
  /** Another call has ended this one. Nothing to do. */
  | 'ECANCELED'
  /** The client was drained or closed. Nothing to do. */
  | 'ECLOSED'
  /** An argument is wrong. Correct the program. */
  | 'EINVAL'
  /** The options do not go together, or not with these servers. Correct the program. */
  | 'EUNSUPPORTED'
  /** Out of memory. */
  | 'ENOMEM'
  /** The system has no random bytes for an owner token. */
  | 'EENTROPY'
  /** A fault in the library has ended the client: its locks are lost. */
  | 'EFAULT';

/** What one server answered. */
export interface ServerAnswer {
  /** host:port, or a path. */
  readonly address: string;
  /** 'withheld': the server does not vote yet, since it is new or was restarted. */
  readonly vote: 'none' | 'granted' | 'held' | 'missing' | 'error' | 'timed out' | 'unreachable' | 'withheld';
  /** Time until the other lease ends, or until the server votes. */
  readonly remaining?: number;
  readonly error?: string;
}

/**
 * A list of servers, and how many of them have to agree. A client usually has one list. While the servers are being changed, it has an
 * old and a new list, and needs a majority of each: see `Redlock.setNodes()`.
 */
export interface ServerList {
  readonly servers: number;
  readonly needed: number;
  readonly agreed: number;
}

/** The type of all errors of this package. Its message says why, and `RedlockErrorCode` says what to do. */
export class RedlockError extends Error {
  readonly code: RedlockErrorCode;
  /** Name of the lock. Several are separated by commas. */
  readonly lock?: string;
  /** What each server answered, if any was asked. */
  readonly servers: readonly ServerAnswer[];
  /** The same in numbers, for each list of servers. */
  readonly lists: readonly ServerList[];
}

export interface Credentials {
  user?: string;
  password: string;
}

type Pem = string | Uint8Array | readonly (string | Uint8Array)[];

/**
 * Options of `tls.connect()`. Those that describe the socket, such as `host`, `port`, `timeout` and `lookup`, are ignored with a
 * `RedlockWarning`. With `worker: true`, functions such as `checkServerIdentity`, a `secureContext` and a `signal` are refused.
 */
export interface TlsOptions {
  /** Authorities to trust. Default: those of Node.js. */
  ca?: Pem;
  /** Certificate of the client, and its key. */
  cert?: Pem;
  key?: Pem;
  passphrase?: string;
  /** Name that the certificate of every server must have, also sent for SNI. Default: the host in each URL. '' turns SNI off. */
  servername?: string;
  [option: string]: unknown;
}

export interface ClientOptions {
  /** Length of a lease. Default 10000. */
  ttl?: number;
  /** Longest lease of any client of these servers, the same in all clients. Default 60000. */
  maxTtl?: number;
  /**
   * The restart guard: a server that is new or was restarted may have forgotten a lease. This says when such a server votes.
   *
   * - 'on', the default: after `maxTtl`. Servers that have already run for that long usually grant the first lock at once; a single
   *   server on another machine counts from the first client. For tests on throw-away servers, give all clients a short `maxTtl`.
   * - 'off': at once, so that two clients could hold one lock.
   * - 'durable': at once, unsafe if a server ever returns without its data.
   */
  guard?: 'on' | 'off' | 'durable';
  /** Key of a lock on the servers, such as 'lock:%s'; the same in all clients. Default '%s'. */
  keyFormat?: string;
  /** User and password, asked for before each connection. `server` is as in `ServerAnswer.address`. */
  credentials?: (server: string) => Credentials | Promise<Credentials>;
  /** File with user and password, read at each log-in; or one for each server. */
  credentialsFile?: string | readonly string[];
  /**
   * For rediss://: certificates and keys in memory, and other options of `tls.connect()`. This option does not turn TLS on. If no
   * server has a rediss:// URL, the client throws `EINVAL` if it would send a password, and otherwise prints a `RedlockWarning`.
   */
  tls?: TlsOptions;
  /**
   * For rediss://: PEM file of the authorities to trust. Default: those of Node.js. This file and the next two may each have up to
   * 16 MiB, and take precedence over `tls.ca`, `tls.cert` and `tls.key`. If no server uses them, the client prints a `RedlockWarning`.
   */
  tlsCaFile?: string;
  /** PEM file with the certificate of the client. */
  tlsCertFile?: string;
  /** PEM file with the key of that certificate. */
  tlsKeyFile?: string;
  /** Name of the connections in CLIENT LIST. Default 'libredlock'. */
  clientName?: string;
  /** What the program does, for people who ask which client has a lock. Default: the name of the program. */
  purpose?: string;
  /** A server that takes longer to answer cannot vote. Default: a twentieth of `ttl`, 50 to 500. */
  nodeTimeout?: number;
  /** Time to connect. Default 2000. */
  connectTimeout?: number;
  /** Shortest and longest pause between two attempts, where the client cannot queue. Default 5 and 250. */
  retryMin?: number;
  retryMax?: number;
  /** Shortest and longest pause before the client connects again. Default 50 and 5000. */
  reconnectMin?: number;
  reconnectMax?: number;
  /** Greatest difference between the rates of two clocks, in millionths. Default 10000. */
  driftPpm?: number;
  /** Part of the TTL that has to be left when a lock is acquired. Default 20. */
  minValidityPercent?: number;
  /** Most unanswered requests to one server. Default 65536. */
  maxInFlight?: number;
  /** How often locks of this client hand a lease over among themselves before other clients get their turn. Default 16. */
  handMax?: number;
  /** Servers are behind a proxy or a failover address. The startup delay then applies even to servers that have run for long. Default false. */
  nodeMayChange?: boolean;
  /** Poll, and do not queue. Default false. */
  waitInPauses?: boolean;
  /** Servers whose failovers would go unnoticed cannot vote. Default false. */
  refuseUnseenFailovers?: boolean;
  /**
   * Other clients of these servers may use another list of servers, another `keyFormat` or another `maxTtl`, so that two clients
   * could hold one lock. 'tell': `trace` gets a line about the conflict. 'refuse': `acquire()` rejects with EMISMATCH while the conflict
   * lasts. 'ignore': neither read the settings of other clients, nor record those of this client. Default 'tell'.
   */
  mismatch?: 'tell' | 'refuse' | 'ignore';
  /** Gets a line for each decision of the client. */
  trace?: (line: string) => void;
  /**
   * For health checks: called with an error that says why when too few servers can vote, and without one when enough can, also for
   * the first time. A server that hangs is noticed only when a lock asks it.
   * @example
   * let trouble = 'not connected yet';
   * const redlock = new Redlock({ onQuorum: (why) => { trouble = why?.message; } });
   * const health = () => trouble ? { status: 503, text: trouble } : { status: 200, text: 'ok' };
   */
  onQuorum?: (why?: RedlockError) => void;
  /**
   * Run the client in a worker thread. Without this, no lease is renewed while JavaScript blocks the event loop, as in a long
   * computation. So set it if that may take more than a quarter of a lease. Listeners of a signal are still not called meanwhile: ask
   * `lock.held` now and then. Default false.
   */
  worker?: boolean;
}

export interface LockOptions {
  /** Length of the lease. Default: that of the client. */
  ttl?: number;
  /** Time to wait for the lock at most. 0: try once. Default Infinity. */
  wait?: number;
  /**
   * Time to wait at most while too few servers can vote: then `acquire()` rejects with `ENOQUORUM`. It still waits for another client
   * for as long as `wait` says. Set it, for example to 1000, for a request that has to be answered. 1: reject at once. Default Infinity.
   */
  quorumWait?: number;
  /** Ends the wait: `acquire()` then rejects with the reason of this signal. */
  signal?: AbortSignal;
  /** Renew the lease until the lock is released. Default false; true for `using()`. */
  renew?: boolean;
  /** End the lease after this time, however often it is renewed. Default: no limit. */
  maxHold?: number;
  /** Get a fencing token, `lock.fence`. Default false. */
  fence?: boolean;
  /** Hold the lock together with other readers. Default false. */
  shared?: boolean;
  /** How many may hold the lock at once; `lock.permit` is the number of this holder. */
  permits?: number;
  /** An owner token of your own: a process that has it can `adopt()` the lock. */
  token?: string | Uint8Array;
  /** Stop waiting as soon as another client is certain to have the lock. Default false. */
  unlessHeld?: boolean;
  /** `lock.signal` fires when this much is left of the lease. Default: a third. */
  atRisk?: number;
  /**
   * Called about once a second while the lock waits, with an error that says why. Without this option, Node.js prints a
   * `RedlockWarning` if a lock has waited for two seconds because of the startup delay (see `guard`), or for three because too few
   * servers can vote for another reason. A client prints each of the two at most once a minute.
   */
  onWaiting?: (why: RedlockError) => void;
}

export interface UsingOptions extends LockOptions {
  /**
   * Leave the lock held until its lease ends, so that the work is not done again: for jobs that each of several processes would begin.
   * The lock also stays if the work throws. Set `unlessHeld` and `wait`, too, and choose a `ttl` longer than `wait` plus the clock skew
   * of the machines. Default false.
   */
  keep?: boolean;
}

export interface ChangeOptions {
  /** Ends only the wait: the client keeps its present servers, and changes as soon as it can. */
  signal?: AbortSignal;
  /**
   * Time to wait at most. Then `setNodes()` rejects with `ETIMEDOUT` and the reason of each server. As with `signal`, the change goes
   * on in the background. Default Infinity.
   */
  timeout?: number;
}

export class Lock {
  private constructor();
  /** Name of the lock. Several are separated by commas. */
  readonly name: string;
  /** Whether the lease is valid at this moment. This asks no server. */
  readonly held: boolean;
  /** Time until the lease ends. 0: the lock is not held. */
  readonly validity: number;
  /** Fencing token. 0: none. */
  readonly fence: number;
  /** Number of the permit, from 0 on. -1: none. */
  readonly permit: number;
  /** Owner token, a secret: a process that has it can `adopt()` the lock. Undefined: the lock is not held. */
  readonly token: string | undefined;
  /**
   * Fires when the lease is about to end without having been renewed, or has ended; not when the lock is released. Its reason
   * is a `RedlockError`.
   */
  readonly signal: AbortSignal;
  /** Renew the lease for its full TTL. If this fails, the old lease stays valid until its end. */
  extend(): Promise<void>;
  /** Release the lock. It is not held any more, even if this fails. */
  release(): Promise<void>;
  /** Give up the lock without releasing it, so that another process or thread can `adopt()` it. Send `token` there first. */
  leave(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** The client that has a lock, or its readers. */
export interface Holder {
  /** Time until the lease ends, unless it is renewed. Undefined: never. */
  readonly remaining?: number;
  /** Whether readers have the lock. */
  readonly shared: boolean;
}

type Names = string | Uint8Array | readonly (string | Uint8Array)[];
type Work<T> = (signal: AbortSignal, lock: Lock) => Promise<T> | T;

/**
 * A client of all servers. One is enough for the whole program.
 *
 * With `cluster` and `worker_threads`, make a client in each process and in each worker thread: clients and locks cannot be sent to
 * another one. To hand a lock over, send `lock.token` and call `lock.leave()`. The receiver calls `adopt()`.
 */
export class Redlock {
  /**
   * @param servers URLs, as a list or as a text with commas. Default: those in the environment variable REDLOCK_NODES, or in
   * the settings file of the machine. '|' stands between an old list and a new one: see `setNodes()`.
   */
  constructor(servers?: string | readonly string[], options?: ClientOptions);
  constructor(options: ClientOptions);
  /** Wait for the lock, and hold it until it is released or its lease ends. Of several names, all or none are locked. */
  acquire(names: Names, options?: LockOptions): Promise<Lock>;
  /**
   * Hold the lock while `work` runs, and release it. The lease is renewed meanwhile; if that fails, `signal` fires. Rejects if
   * the lock was lost, even if `work` has come to its end. If `work` throws, this rejects with the error of `work`.
   */
  using<T>(names: Names, work: Work<T>): Promise<T>;
  using<T>(names: Names, options: UsingOptions, work: Work<T>): Promise<T>;
  /**
   * Continue a lease that another process has left, or still holds. `token` is the `lock.token` of that process. Unless this
   * resolves, the lock is never released: the other process may still rely on it.
   */
  adopt(names: Names, options: LockOptions & { token: string | Uint8Array }): Promise<Lock>;
  /** Whether any client has the lock now, and for how long. Undefined: the lock is free. */
  peek(name: string | Uint8Array): Promise<Holder | undefined>;
  /**
   * Move to other servers while the program runs. Locks that are held stay held. Call this when the list of servers has changed, for
   * example at SIGHUP. Resolves when a majority of the new servers can vote and the client uses them. Until then, the client keeps its
   * present servers. An error has `lists`: how many servers of each list are needed, and how many have agreed.
   *
   * A list that shares no majority with the present one is refused. So first give **all** clients both lists, as in
   * 'redis://old1,redis://old2,redis://old3 | redis://new1,redis://new2,redis://new3', and only then the new list alone.
   * @param servers as for a new client. Without them, the settings of the machine are read again.
   */
  setNodes(servers?: string | readonly string[], options?: ChangeOptions): Promise<void>;
  setNodes(options: ChangeOptions): Promise<void>;
  /** Numbers for Prometheus. */
  metrics(label?: string): Promise<string>;
  /**
   * Let the program finish the work for which it holds locks, before `close()`. From now on, `acquire()` rejects with `ECLOSED`, also
   * calls that wait already. Resolves when no lock is held any more. If time is short, call `close()` sooner: it releases the locks that
   * are still held, and `drain()` rejects.
   * @example
   * process.once('SIGTERM', async () => { // Close your HTTP server here, too.
   *   await redlock.drain();
   *   await redlock.close();
   * });
   */
  drain(): Promise<void>;
  /**
   * Release all locks, and end the connections. A program that ends does this by itself, unless a signal without a handler ends it, or
   * the client is in a worker thread that is terminated. Over TLS, await this before `process.exit()`.
   */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
