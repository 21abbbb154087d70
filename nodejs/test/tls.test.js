'use strict';
// TLS as only Node.js has it: the option tls, and the paths of Windows.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const net = require('node:net');
const path = require('node:path');
const tls = require('node:tls');
const { execFileSync } = require('node:child_process');
const { X509Certificate } = require('node:crypto');
const { once } = require('node:events');
const { before, describe, it } = require('node:test');
const { Tls } = require('../tls.js');
const { clientOf, javascript, tempDir, serversOf, together, until, urlsOf } =
  require('./support.js');

const certificates = path.join(tempDir, 'certificates');
const fileOf = (name) => path.join(certificates, name);
const textOf = (name) => fs.readFileSync(fileOf(name), 'utf8');
const tlsCaFile = fileOf('ca.crt');

before(() => {
  execFileSync(path.join(__dirname, '../../test/live/tls/make_certs.sh'), [certificates]);
});

/** Three servers that speak TLS alone. @param clients 'yes': they need certificates, too. */
async function start(t, name, clients = 'no') {
  const servers = await serversOf(t, 3, 'port 0', 'tls-port PORT', `tls-auth-clients ${clients}`,
    `tls-cert-file ${fileOf(name)}.crt`, `tls-key-file ${fileOf(name)}.key`,
    `tls-ca-cert-file ${tlsCaFile}`);
  return { servers, urls: (host) => servers.map(({ port }) => `rediss://${host}:${port}`) };
}

async function works(t, urls, options) {
  const client = clientOf(t, urls, options);
  const lock = await client.acquire('tls', { ttl: 30000 });
  await lock.extend();
  await lock.release();
}

/** Does it say why for each server? */
async function refused(t, urls, options, pattern) {
  const client = clientOf(t, urls, options);
  const error = await until(async () => {
    const why = await client.acquire('tls', { wait: 0 }).catch((reason) => reason);
    return why.servers?.every((server) => server.error && server.error !== 'not connected yet') && why;
  });
  assert.equal(error.code, 'ENOQUORUM');
  for (const server of error.servers) {
    assert.match(server.error, pattern);
    assert.doesNotMatch(server.error, /SSL routines/); // That is OpenSSL's internal wording.
  }
  return error;
}

/**
 * Warnings belong to a process, so another program takes a lock with these options, or prints why
 * it has no client. Returns what it has printed, with a line for each warning.
 * @param options as JavaScript.
 */
async function outputOf(servers, options, environment) {
  const { status, stdout, stderr } = await javascript(`
    process.on('warning', ({ name, message }) => console.log(name + ':', message));
    try {
      const client = new Redlock(${JSON.stringify(servers)}, ${options});
      await client.acquire('warned ' + process.pid);
      await client.close();
      console.log('held');
    } catch (error) {
      console.log(error.code + ':', error.message);
    }`, [], environment).end();
  assert.equal(status, 0, stderr);
  return stdout;
}

describe('certificates in memory', together, () => {
  it('say whom the client trusts', async (t) => {
    const { urls } = await start(t, 'server');
    for (const host of ['localhost', '127.0.0.1']) {
      await works(t, urls(host), { tls: { ca: textOf('ca.crt') } });
    }
  });

  it('need the root of an intermediate authority, as they do for tls.connect()', async (t) => {
    const { urls } = await start(t, 'issued');
    const options = { tls: { ca: textOf('issuer.crt') } };
    await refused(t, urls('localhost'), options, /its root certificate is missing/);
  });

  it('say who the client is', async (t) => {
    const all = (await start(t, 'server', 'yes')).urls('localhost');
    const [ca, cert, key] = ['ca.crt', 'client.crt', 'client.key'].map(textOf);
    await works(t, all, { tls: { ca, cert, key } });
    await works(t, all, { tls: { ca, cert, key: textOf('encrypted.key'), passphrase: 'secret' } });
    await works(t, all, { tlsCaFile, tls: { cert, key } });
  });

  it('and other parts of the option tls are checked when the client is made', async (t) => {
    const { urls } = await start(t, 'server');
    for (const [options, message] of [
      [{ servername: 5 }, /tls.servername: expected a string/],
      [{ checkServerIdentity: true }, /tls.checkServerIdentity: expected a function/],
      [{ cert: textOf('client.crt'), key: 'no key' }, /\btls\b/],
    ]) {
      assert.throws(
        () => clientOf(t, urls('localhost'), { tls: options }), { code: 'EINVAL', message });
    }
  });
});

it("the hosts in a group's URL do not overrule servername or checkServerIdentity", async (t) => {
  const { servers: [{ port }] } = await start(t, 'name');
  const shakeHands = async (options) => {
    const secure = new Tls({ ca: textOf('ca.crt'), ...options });
    secure.open({});
    const socket = secure.connect(net.connect(port, '127.0.0.1'), '127.0.0.1', ['localhost']);
    await once(socket, 'secureConnect').finally(() => socket.destroy());
  };
  await shakeHands({});
  await shakeHands({ servername: '' });
  await assert.rejects(shakeHands({ servername: 'redis.example' }), /redis\.example/);
  await assert.rejects(shakeHands({ checkServerIdentity: () => new Error('pinned') }), /pinned/);
});

it('all connections share one context while the files are unchanged', async (t) => {
  const { urls } = await start(t, 'server');
  const { stdout, stderr } = await javascript(`
    const tls = require('node:tls'), create = tls.createSecureContext;
    tls.createSecureContext = (options) => console.log('parsed') ?? create(options);
    const client = new Redlock(args.slice(1), { tlsCaFile: args[0], worker: false });
    process.chdir('/dev');
    await client.acquire('parsed once');
    await client.close();`, [path.relative('.', tlsCaFile), ...urls('localhost')]).end();
  assert.equal(stdout, 'parsed');
  assert.doesNotMatch(stderr, /TLS/);
});

for (const worker of [false, true]) {
  describe(`the option tls, with worker: ${worker}`, together, () => {
    const CLEAR = { code: 'EINVAL', message: /^option tls: no server has a rediss:.* clear text/ };
    const write = (name, ...lines) => {
      const file = path.join(tempDir, `${name}-${worker}`);
      fs.writeFileSync(file, lines.join('\n'));
      return file;
    };

    it('names the certificate to expect by servername', async (t) => {
      const { urls } = await start(t, 'other');
      const named = (servername) => ({ worker, tlsCaFile, tls: { servername } });
      await works(t, urls('127.0.0.1'), named('redis.example'));
      await refused(t, urls('127.0.0.1'), named('wrong.example'), /wrong\.example/);
      await refused(t, urls('127.0.0.1'), named(undefined), /127\.0\.0\.1/);
    });

    it('sends servername for SNI, and no password to a server of another name', async (t) => {
      for (const [servername, sni, isTrusted] of [
        [undefined, 'localhost', true], ['', undefined, true], ['127.0.0.1', undefined, true],
        ['wrong.example', 'wrong.example', false], ['127.0.0.2', undefined, false],
      ]) {
        let asked, received = '', closed = 0;
        const SNICallback = (name, done) => {
          asked = name;
          done();
        };
        const server = tls.createServer(
          { cert: textOf('server.crt'), key: textOf('server.key'), SNICallback },
          (socket) => socket.on('error', () => {}).on('data', (chunk) => { received += chunk; }));
        server.on('connection', (socket) => socket.on('close', () => closed++));
        await once(server.listen(0, '127.0.0.1').unref(), 'listening');
        const client = clientOf(t, [`rediss://:sesame@localhost:${server.address().port}`],
          { worker, tlsCaFile, tls: { servername }, connectTimeout: 30000 });
        await until(() => received.includes('sesame') || closed > 1);
        await client.close();
        server.close();
        assert.deepEqual([asked, received.includes('sesame')], [sni, isTrusted], servername);
      }
    });

    it('passes other options on, or refuses them', async (t) => {
      const { urls } = await start(t, 'server', 'yes');
      const all = urls('localhost');
      const pfx = execFileSync('openssl', ['pkcs12', '-export', '-passout', 'pass:secret',
        '-in', fileOf('client.crt'), '-inkey', fileOf('client.key')]);
      const own = { pfx, passphrase: 'secret' }, ca = fs.readFileSync(tlsCaFile);
      const given = (options) => ({ worker, tls: { ...own, ...options } });
      await works(t, all, given({ ca, checkServerIdentity: undefined }));
      await works(t, all, given({ rejectUnauthorized: false }));
      await refused(t, all, given({ ca, maxVersion: 'TLSv1.2', ciphers: 'AES128-SHA' }), /TLS/);
      const pinned = given({ ca, checkServerIdentity: () => new Error('not the pinned key') });
      const context = given({ secureContext: tls.createSecureContext({ ca, ...own }) });
      await refused(t, all, pinned, /not the pinned key/);
      if (worker) {
        for (const options of [context, given({ signal: new AbortController().signal })]) {
          const message = new RegExp(`^option tls.${Object.keys(options.tls).at(-1)}: .*worker`);
          assert.throws(() => clientOf(t, all, options), { code: 'EINVAL', message });
        }
      } else {
        await works(t, all, context);
      }
    });

    it('lets checkServerIdentity decide whether the server gets the password', async (t) => {
      const raw = new X509Certificate(textOf('server.crt')).raw.toString('hex');
      for (const isTrusted of [true, false]) {
        let received = '', attempts = 0;
        // The client must not send the password even when the server ends the connection first.
        const server = tls.createServer({ cert: textOf('server.crt'), key: textOf('server.key'), allowHalfOpen: true }, (socket) => {
          socket.on('error', () => {}).on('data', (chunk) => { received += chunk; });
          if (!isTrusted) socket.end();
        });
        server.on('connection', (socket) => {
          attempts++;
          t.after(() => socket.destroy());
        });
        await once(server.listen(0, '127.0.0.1').unref(), 'listening');
        const checkServerIdentity = (host, certificate) =>
          isTrusted && host === 'localhost' && certificate.raw.toString('hex') === raw ? undefined : new Error('not pinned');
        const client = clientOf(t, [`rediss://:sesame@localhost:${server.address().port}`],
          { worker, tlsCaFile, tls: { checkServerIdentity }, connectTimeout: 30000 });
        await until(() => received.includes('sesame') || attempts > 2);
        await client.close();
        server.close();
        assert.equal(received.includes('sesame'), isTrusted);
      }
    });

    it('is refused if a password would be sent in clear text', async (t) => {
      const [server] = await serversOf(t, 1, 'requirepass sesame');
      const remote = server.url.replace('127.0.0.1', '0.0.0.0'); // This machine, but no loopback address.
      const secret = remote.replace('//', '//:sesame@');
      const credentialsFile = write('password', 'sesame');
      for (const [url, options] of [
        [secret, {}],
        [remote, { credentials: () => ({ password: 'sesame' }) }],
        [remote, { credentialsFile }],
      ]) {
        assert.throws(() => clientOf(t, [url], { worker, tls: {}, ...options }), CLEAR);
      }
      for (const lines of [
        [`nodes = ${secret}`], [`nodes = ${remote}`, `credentials-file = ${credentialsFile}`],
      ]) {
        const REDLOCK_CONFIG = write('secret.conf', ...lines);
        assert.match(await outputOf(undefined, `{ worker: ${worker}, tls: {} }`, { REDLOCK_CONFIG }),
          /^EINVAL: option tls: .* clear text.*$/);
      }
      assert.equal(await outputOf(secret.replace('0.0.0.0', '127.0.0.1'), `{ worker: ${worker}, tls: undefined }`), 'held');

      const client = clientOf(t, [remote], { worker, tls: {} });
      await assert.rejects(client.setNodes([secret]), CLEAR);
    });

    it('causes one warning if no server has TLS, even together with files', async (t) => {
      const urls = urlsOf(await serversOf(t, 1));
      assert.equal(
        await outputOf(urls, `{ worker: ${worker}, tls: { port: 1 }, tlsCaFile: "/missing" }`),
        'RedlockWarning: option tls: no server has a rediss:// URL, so the TLS settings are ' +
        'ignored and connections are not encrypted\nheld');
    });

    it('causes one warning about the parts that have no effect', async (t) => {
      const { urls } = await start(t, 'server');
      const outputWith = (options) => outputOf(urls('localhost'),
        `{ worker: ${worker}, tlsCaFile: ${JSON.stringify(tlsCaFile)}, tls: { ${options} } }`);
      assert.equal(await outputWith('servername: "localhost", port: undefined'), 'held');
      assert.match(await outputWith('port: 1, ca: "other"'),
        /^RedlockWarning: option tls.port is ignored.*tls.ca is ignored .* tlsCaFile.*\nheld$/);
      if (worker) return;
      const ca = JSON.stringify(textOf('ca.crt'));
      assert.match(
        await outputWith(`secureContext: require('node:tls').createSecureContext({ ca: ${ca} })`),
        /^RedlockWarning: tlsCaFile .* is ignored .* tls.secureContext\nheld$/);
    });
  });
}

it('a secureContext keeps the client on the main thread, with a warning', async (t) => {
  const { urls } = await start(t, 'server');
  const context = `require('node:tls').createSecureContext({ ca: ${JSON.stringify(textOf('ca.crt'))} })`;
  assert.match(await outputOf(urls('localhost'), `{ tls: { secureContext: ${context} } }`),
    /^RedlockWarning: leases are renewed on the main thread.*tls.secureContext.*\nheld$/);
});

it('the worker thread uses the TLS defaults of the program', async (t) => {
  const { servers, urls } = await start(t, 'server');
  await Promise.all(servers.map((server) => server.ask('CONFIG', 'SET', 'tls-protocols', 'TLSv1.2')));
  const { stdout } = await javascript(`
    const tls = require('node:tls'), ca = require('node:fs').readFileSync(args[0], 'utf8');
    tls.setDefaultCACertificates?.([ca]);
    for (const version of ['TLSv1.2', 'TLSv1.3']) {
      tls.DEFAULT_MIN_VERSION = version;
      const client = new Redlock(args.slice(1), { tls: tls.setDefaultCACertificates ? {} : { ca }, connectTimeout: 30000, nodeTimeout: 30000 });
      console.log(await client.using('defaults', { wait: 0 }, () => 'held').catch(({ code }) => code));
    }`, [tlsCaFile, ...urls('localhost')]).end();
  assert.equal(stdout, 'held\nENOQUORUM');
});

it('a later client that does not verify certificates leaves an earlier one strict', async (t) => {
  const { servers: [{ port }] } = await start(t, 'server');
  const strict = new Tls();
  strict.open({});
  t.after(() => delete process.env.NODE_TLS_REJECT_UNAUTHORIZED);
  process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0';
  const socket = strict.connect(net.connect(port, '127.0.0.1'), 'localhost');
  await assert.rejects(once(socket, 'secureConnect').finally(() => socket.destroy()), /certificate/);
});

// Node.js for Windows is simulated: its platform, its paths, and a file system with these names.
describe('paths of Windows', together, () => {
  const WINDOWS = `const fs = require('node:fs'), path = require('node:path');
    const [files, options] = args.map((arg) => JSON.parse(arg));
    try {
      new Redlock([]); // Loads the package while paths are still those of Linux.
    } catch {}
    Object.defineProperty(process, 'platform', { value: 'win32' });
    process.cwd = () => 'D:\\\\work';
    path.resolve = path.win32.resolve;
    for (const name of ['openSync', 'statSync']) {
      const real = fs[name];
      fs[name] = (file, ...more) => real(files[path.resolve(file)] ?? '/missing/file', ...more);
    }
    try {
      const client = new Redlock({ ...options, worker: false }); // Only this thread is simulated.
      await client.acquire('windows ' + process.pid);
      await client.close();
      console.log('held');
    } catch (error) {
      console.log(error.message);
    }`;
  let made = 0;

  /** @param texts of the files, by their Windows paths. */
  async function play(texts, environment, options = {}) {
    const files = {};
    for (const [name, text] of Object.entries(texts)) {
      files[name] = path.join(tempDir, `windows-${++made}`);
      fs.writeFileSync(files[name], text);
    }
    const args = [files, options].map((value) => JSON.stringify(value));
    const { stdout, stderr } = await javascript(WINDOWS, args, environment).end();
    return stdout + stderr;
  }

  it('may have a drive letter, or name a share', async (t) => {
    const { servers, urls } = await start(t, 'server', 'yes');
    await Promise.all(servers.map((server) => server.ask('CONFIG', 'SET', 'requirepass', 'sesame')));
    for (const folder of ['C:\\My locks\\', 'C:/locks/', '\\\\files\\share\\', '//files/share/']) {
      const at = (name) => path.win32.normalize(folder + name);
      const lines = [`nodes = ${urls('localhost')}`, `tls-ca = ${folder}ca`,
        `tls-cert = ${folder}cert`, `tls-key = ${folder}key`];
      const files = {
        [at('plain.conf')]: lines.join('\r\n'),
        [at('whole.conf')]: [...lines, `credentials-file = ${folder}password`].join('\r\n'),
        [at('password')]: 'sesame\r\n',
        [at('ca')]: textOf('ca.crt'),
        [at('cert')]: textOf('client.crt'),
        [at('key')]: textOf('client.key'),
      };
      assert.equal(await play(files, { REDLOCK_CONFIG: `${folder}whole.conf` }), 'held', folder);
      assert.equal(await play(files, { REDLOCK_CONFIG: `${folder}plain.conf` },
        { credentialsFile: `${folder}password` }), 'held', folder);
    }
  });

  it('appear unchanged in errors', async () => {
    for (const [REDLOCK_CONFIG, whole] of [
      ['C:\\node\\a.conf', 'C:\\node\\a.conf'], ['nodes', 'D:\\work\\nodes'],
      ['//files/share/a.conf', '\\\\files\\share\\a.conf'],
    ]) {
      assert.equal(await play({}, { REDLOCK_CONFIG }), `${whole}: No such file or directory`);
    }
  });

  it('include no default settings file', async (t) => {
    const [{ url }] = await serversOf(t, 1);
    const unset = { REDLOCK_CONFIG: undefined };
    assert.match(await play({ 'D:\\etc\\redlock.conf': `nodes = ${url}` }, unset),
      /redlock\.conf: not read on Windows/);
    assert.match(await play({}, unset), /^no servers: set REDLOCK_NODES.* or REDLOCK_CONFIG/);
    assert.equal(await play({}, { ...unset, REDLOCK_NODES: url }), 'held');
  });
});
