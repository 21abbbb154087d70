'use strict';
// The driver for Node.js: node --expose-gc driver.js PACKAGE [worker]. ../README.md has the protocol.

const fs = require('node:fs');
const readline = require('node:readline');
const { inspect } = require('node:util');

const { Redlock, RedlockError } = require(process.argv[2]);

const worker = process.argv[3] === 'worker';
const clients = new Map(), locks = new Map(), waits = new Map(), endings = new Map();

class WorkError extends Error {}

const quote = (value) => Buffer.from(value instanceof Uint8Array ? value : String(value)).toString('hex').replace(/../g, '%$&');
const unquote = (text) => Buffer.from(text.replace(/%(..)/g, (_, hex) => String.fromCharCode(parseInt(hex, 16))), 'latin1');
const show = (value) => `${inspect(value, { depth: 9, showHidden: true })} ${JSON.stringify(value)} ${value}`;

function write(number, kind, fields = {}) {
  process.stdout.write(`${[number, kind, ...Object.entries(fields).map(([name, value]) => `${name}=${quote(value)}`)].join(' ')}\n`);
}

function decode(kind, quoted) {
  const text = unquote(quoted).toString();
  switch (kind) {
    case 'unset': return undefined;
    case 'native': return eval(`(${text})`);
    case 'callback':
    case 'flag': return text === '1';
    case 'duration':
    case 'number': return Number(text);
    case 'list': return quoted === '' ? [] : quoted.split(',').map((each) => decode('text', each));
    case 'bytes': return unquote(quoted);
    default: return text;
  }
}

function describe(error) {
  const chain = [error];
  while (chain.at(-1).cause) chain.push(chain.at(-1).cause);
  const codes = chain.filter((each) => each instanceof RedlockError).map((each) => each.code);
  if (error.name === 'AbortError') codes.push('ECANCELED');
  const work = +chain.some((each) => each instanceof WorkError);
  return { code: codes.join(), text: error.message, shown: show(error), work, option: error.option ?? '', node: error.server ?? 0 };
}

function readCredentials(client, path, server) {
  write('-', 'credentials', { of: client, server });
  const [user, password] = fs.readFileSync(path, 'utf8').split('\n');
  if (user === 'throw') throw new WorkError(password);
  return { user: user || undefined, password };
}

function lockOptions(lock, options) {
  waits.set(lock, new AbortController());
  if (options.onWaiting === true) options.onWaiting = (why) => write('-', 'waiting', { of: lock, ...describe(why) });
  return { signal: waits.get(lock).signal, ...options };
}

function listen(signal, kind, lock) {
  const report = () => write('-', kind, { of: lock, ...describe(signal.reason) });
  if (signal.aborted) report();
  else signal.addEventListener('abort', report);
}

const take = (method) => async ({ client, lock, name, alarms, ...options }) => {
  locks.set(lock, await clients.get(client)[method](name, lockOptions(lock, options)));
  if (alarms) listen(locks.get(lock).signal, 'alarm', lock);
};

const verbs = {
  open({ client, servers, ...options }) {
    if (options.trace === true) options.trace = (text) => write('-', 'trace', { of: client, text });
    if (options.onQuorum === true) options.onQuorum = (why) => write('-', 'quorum', { of: client, ...why && describe(why) });
    if (typeof options.credentials === 'string') options.credentials = readCredentials.bind(null, client, options.credentials);
    if (!worker) options.worker ??= false;
    // With one argument, the package has to tell servers from options.
    clients.set(client, Object.keys(options).length === 0 ? new Redlock(servers) : new Redlock(servers, options));
  },
  acquire: take('acquire'),
  adopt: take('adopt'),
  async run({ client, lock, name, ...options }) {
    await clients.get(client).using(name, lockOptions(lock, options), async (signal, held) => {
      locks.set(lock, held);
      listen(signal, 'interrupted', lock);
      const how = await new Promise((resolve) => {
        endings.set(lock, resolve);
        write('-', 'entered', { of: lock });
      });
      if (how === 'throw') throw new WorkError('the work has failed');
      if (how === 'close') await clients.get(client).close();
      else if (how !== 'return') await held[how]().catch(() => {});
    });
  },
  finish({ lock, how }) { endings.get(lock)(how); },
  cancel({ lock }) { waits.get(lock).abort(); },
  extend: ({ lock }) => locks.get(lock).extend(),
  release: ({ lock }) => locks.get(lock).release(),
  leave: ({ lock }) => locks.get(lock).leave(),
  state({ lock, withToken }) {
    const { held, validity, fence, permit } = locks.get(lock);
    const token = withToken ? locks.get(lock).token ?? '' : '';
    return { held: +held, validity, fence, permit, token, shown: show(locks.get(lock)) };
  },
  async peek({ client, name }) {
    const holder = await clients.get(client).peek(name);
    return { held: +(holder !== undefined), shared: +holder?.shared, remaining: holder?.remaining ?? -1 };
  },
  metrics: async ({ client, label }) => ({ text: await clients.get(client).metrics(label) }),
  set_nodes: ({ client, servers, ...options }) => clients.get(client).setNodes(servers, options),
  drain: ({ client }) => clients.get(client).drain(),
  close: ({ client }) => clients.get(client).close(),
  show: ({ client }) => ({ shown: show(clients.get(client)) }),
  drop({ client, lock }) {
    clients.delete(client);
    locks.delete(lock);
  },
  collect() { globalThis.gc(); },
  exit({ lock }) {
    if (lock !== undefined) {
      process.on('exit', () => {
        write('-', 'exiting', { of: lock, held: +locks.get(lock).held });
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
      });
    }
    process.exit();
  },
};

readline.createInterface({ input: process.stdin }).on('line', async (line) => {
  const [number, verb, ...words] = line.split(' ');
  try {
    const given = words.map((word) => word.split(/[=:]/))
      .map(([name, kind, quoted]) => [name.replace(/_(.)/g, (_, letter) => letter.toUpperCase()), decode(kind, quoted)]);
    write(number, 'ok', await verbs[verb](Object.fromEntries(given)));
  } catch (error) {
    write(number, 'error', describe(error));
  }
});
