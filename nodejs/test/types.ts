// types.ts - the types, as a program sees them: compiled in strict mode, never run. Required<> wants each
// option to be here.
import { ConnectionOptions } from 'node:tls';
import { ChangeOptions, ClientOptions, Holder, Lock, LockOptions, Redlock, RedlockError, RedlockErrorCode } from 'libredlock';

const client: Required<ClientOptions> = {
  ttl: 5000, maxTtl: 60000, guard: 'durable', keyFormat: 'lock:%s',
  credentials: async (server) => ({ user: server, password: 'secret' }),
  credentialsFile: ['/etc/lock1', '/etc/lock2'],
  tls: { ca: 'PEM', servername: 'lock', rejectUnauthorized: true }, tlsCaFile: 'ca.pem', tlsCertFile: 'cert.pem', tlsKeyFile: 'key.pem',
  clientName: 'types', purpose: 'a test', nodeTimeout: 200, connectTimeout: 2000, retryMin: 5, retryMax: 250,
  reconnectMin: 50, reconnectMax: 5000, driftPpm: 10000, minValidityPercent: 20, maxInFlight: 65536, handMax: 16,
  nodeMayChange: false, waitInPauses: false, refuseUnseenFailovers: false, acceptUnseenFailovers: false, mismatch: 'refuse',
  trace: (line) => console.log(line.length), onQuorum: (why) => console.log(why?.servers), worker: false,
};

const lock: Required<LockOptions> = {
  ttl: 5000, wait: Infinity, signal: new AbortController().signal, renew: true, maxHold: 60000, fence: true, shared: false,
  permits: 3, token: new Uint8Array(20), unlessHeld: false, atRisk: 1000, quorumWait: 3000,
  onWaiting: (why) => console.log(why.servers[0].address),
};

const change: Required<ChangeOptions> = { signal: new AbortController().signal, timeout: 60000 };

const codes: Partial<Record<RedlockErrorCode, string>> = { EHELD: 'busy', ENOQUORUM: 'raise an alarm' };

export async function main(): Promise<void> {
  const redlock = new Redlock(['redis://lock1', 'redis://lock2', 'redis://lock3'], client);
  const validity: number = await redlock.using('report', lock, (signal, held) => signal.aborted ? 0 : held.validity);
  const word: string = await redlock.using(['a', new Uint8Array(1)] as const, async () => 'done');
  try {
    const held: Lock = await redlock.acquire(['a', 'b'], { wait: 0 });
    await held.extend();
    if (held.token !== undefined) await redlock.adopt('a', { token: held.token });
    held.leave();
    await held.release();
  } catch (error) {
    if (!(error instanceof RedlockError)) throw error;
    console.log(codes[error.code], error.lock, error.servers.map(({ vote, remaining }) => [vote, remaining]), validity, word);
    console.log(error.lists.map(({ servers, needed, agreed }) => `${agreed} of ${servers}, and not ${needed}`));
  }
  const holder: Holder | undefined = await redlock.peek('a');
  console.log(holder?.remaining, await redlock.metrics('types'));
  // @ts-expect-error Times are numbers.
  await redlock.acquire('a', { wait: '5s' });
  // @ts-expect-error There is no such option.
  await redlock.acquire('a', { tll: 5000 });
  // @ts-expect-error A lease is adopted by its token.
  await redlock.adopt('a', {});
  await redlock.setNodes(['redis://lock1', '|', 'redis://new1'] as const, change);
  await redlock.setNodes('redis://new1');
  await redlock.setNodes({ timeout: 1000 });
  await redlock.setNodes();
  // @ts-expect-error A change has no TTL.
  await redlock.setNodes('redis://new1', { ttl: 1000 });
  await redlock.drain();
  await new Redlock({ ttl: 1000 }).close();
  await new Redlock().close();
}

export async function forms(tls: ConnectionOptions): Promise<void> {
  const redlock = new Redlock(new URL('rediss://lock1'), { tls, ttl: undefined });
  await redlock.setNodes([new URL('rediss://lock1'), 'rediss://lock2'], undefined);
  await redlock.using('a', undefined, () => {}).catch((error: RedlockError) => console.log(error.cause));
  // @ts-expect-error Servers are a list.
  await redlock.setNodes(new Set(['redis://lock1']), {});
  throw new RedlockError('for a test');
}
