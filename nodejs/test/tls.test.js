'use strict';
// TLS: whom the client trusts, and certificates of its own.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const tls = require('node:tls');
const { execFileSync } = require('node:child_process');
const { once } = require('node:events');
const { before, describe, it } = require('node:test');
const { clientOf, count, javascript, place, serversOf, together, until, urlsOf } =
  require('./support.js');

const certificates = path.join(place, 'certificates');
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
async function refused(t, urls, options, words) {
  const client = clientOf(t, urls, options);
  const error = await until(async () => {
    const why = await client.acquire('tls', { wait: 0 }).catch((reason) => reason);
    return why.servers?.every((server) => server.error && server.error !== 'not connected yet') && why;
  });
  assert.equal(error.code, 'ENOQUORUM');
  for (const server of error.servers) {
    assert.match(server.error, words);
    assert.doesNotMatch(server.error, /SSL routines/); // These are words of OpenSSL for itself.
  }
  return error;
}

/** A file that takes no room on the disk. It begins with the test authority. */
function padded(name, size) {
  fs.copyFileSync(tlsCaFile, fileOf(name));
  fs.truncateSync(fileOf(name), size);
  return fileOf(name);
}

/**
 * Warnings belong to a process, so another program takes a lock with these options, or prints why
 * it has no client. Returns what it has printed, with a line for each warning.
 * @param options as JavaScript.
 */
async function outputOf(servers, options, environment) {
  const { status, said, complained } = await javascript(`
    process.on('warning', ({ name, message }) => console.log(name + ':', message));
    try {
      const client = new Redlock(${JSON.stringify(servers)}, ${options});
      await client.acquire('warned ' + process.pid);
      await client.close();
      console.log('held');
    } catch (error) {
      console.log(error.code + ':', error.message);
    }`, [], environment).end();
  assert.equal(status, 0, complained);
  return said;
}

describe('a server with a certificate', together, () => {
  it('is trusted by the authorities in a file, or in memory', async (t) => {
    const { servers, urls } = await start(t, 'server');
    for (const host of ['localhost', '127.0.0.1']) {
      await works(t, urls(host), { tlsCaFile });
      await works(t, urls(host), { tls: { ca: textOf('ca.crt') } });
    }
    await works(t, urls('localhost').map((url) => url.replace('rediss', 'valkeys')), { tlsCaFile });
    const words = /TLS: .*certificate/i;
    await refused(t, urls('localhost'), {}, words);
    await refused(t, urls('localhost'), { tlsCaFile: fileOf('stranger.crt') }, words);
    assert.equal(await count(servers, 'tls'), 0);
  });

  it('is trusted also when it comes later, by setNodes()', async (t) => {
    const { servers, urls } = await start(t, 'server');
    const [old, ...next] = urls('localhost');
    const client = clientOf(t, [old], { tlsCaFile });
    const lock = await client.acquire('later', { ttl: 30000 });
    await client.setNodes([old, '|', ...next]);
    await lock.extend();
    await client.setNodes(next);
    await servers[0].kill();
    await lock.extend();
    const socket = `unix://${servers[1].path}`;
    const plain = clientOf(t, [socket]);
    await assert.rejects(plain.setNodes([socket, '|', ...next]), /without TLS/);
  });

  it('is not trusted if the certificate is wrong', async (t) => {
    const wrong = {
      expired: /expired/,
      future: /not yet valid/,
      self: /self.signed/,
      strange: /certificate/,
      other: /localhost/,
      forged: /certificate/,
    };
    await Promise.all(Object.entries(wrong).map(async ([name, words]) => {
      const { urls } = await start(t, name);
      const { message } = await refused(t, urls('localhost'), { tlsCaFile }, words);
      assert.match(message, /TLS/);
    }));
  });

  it('may ask for one of the client', async (t) => {
    const { urls } = await start(t, 'server', 'yes');
    const all = urls('localhost');
    const own = (name) =>
      ({ tlsCaFile, tlsCertFile: fileOf(`${name}.crt`), tlsKeyFile: fileOf(`${name}.key`) });
    const [ca, cert, key] = ['ca.crt', 'client.crt', 'client.key'].map(textOf);
    await works(t, all, own('client'));
    await works(t, all, { tls: { ca, cert, key } });
    await works(t, all, { tls: { ca, cert, key: textOf('encrypted.key'), passphrase: 'secret' } });
    await works(t, all, { tlsCaFile, tls: { cert, key } });
    const words = /certificate|alert|closed|reset/i;
    await refused(t, all, { tlsCaFile }, words);
    await refused(t, all, own('client-strange'), words);
  });

  it('is trusted when the file of the authorities is renewed', async (t) => {
    const { urls } = await start(t, 'strange');
    const file = fileOf('renewed.crt');
    fs.copyFileSync(tlsCaFile, file);
    const client = clientOf(t, urls('localhost'), { tlsCaFile: file, reconnectMax: 200 });
    await assert.rejects(client.acquire('renewed', { wait: 300 }), { code: 'ENOQUORUM' });
    fs.copyFileSync(fileOf('stranger.crt'), `${file}.new`);
    fs.renameSync(`${file}.new`, file);
    assert.ok((await client.acquire('renewed')).held);
  });

  it('is still trusted when the file of the authorities becomes unusable', async (t) => {
    const { servers, urls } = await start(t, 'server');
    const file = padded('spoiled.crt', fs.statSync(tlsCaFile).size);
    let ups = 0;
    const trace = (line) => { ups += /: up$/.test(line); };
    clientOf(t, [urls('localhost')[0]], { tlsCaFile: file, trace });
    await until(() => ups > 0);
    for (const spoil of [
      () => { // If it were read, the server would no longer be trusted.
        fs.copyFileSync(fileOf('stranger.crt'), file);
        fs.truncateSync(file, 300e6);
      },
      () => fs.writeFileSync(file, ''),
      () => fs.symlinkSync('/dev/zero', file),
      () => execFileSync('mkfifo', [file]),
    ]) {
      const before = ups;
      fs.rmSync(file);
      spoil();
      await servers[0].ask('CLIENT', 'KILL', 'TYPE', 'normal');
      await until(() => ups > before);
    }
  });

  it('is trusted by the authorities that a program writes into a pipe', async (t) => {
    const { urls } = await start(t, 'server');
    const pipe = fileOf('written.pipe');
    execFileSync('mkfifo', [pipe]);
    const writer = javascript(`const fs = require('node:fs');
      const fd = fs.openSync(words[0], 'r+');
      console.log('open');
      setTimeout(() => fs.writeSync(fd, fs.readFileSync(words[1])), 300);`, [pipe, tlsCaFile]);
    const kept = fs.openSync(pipe, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK);
    t.after(() => fs.closeSync(kept)); // Without a reader, early data would be lost.
    await writer.says('open');
    await works(t, urls('localhost'), { tlsCaFile: pipe, worker: false });
  });

  it('and one without say that they are mixed up', async (t) => {
    const [{ urls }, plain] = await Promise.all([start(t, 'server'), serversOf(t, 3)]);
    const without = urls('localhost').map((url) => url.replace('rediss', 'redis'));
    await refused(t, without, {}, /TLS|closed|reset/i);
    const needless = urlsOf(plain).map((url) => url.replace('redis', 'rediss'));
    await refused(t, needless, { tlsCaFile }, /TLS/);
  });
});

describe('what cannot be used', () => {
  it('is told when the client is made, with the name of the option', async (t) => {
    const { urls } = await start(t, 'server');
    const [cert, key] = [fileOf('client.crt'), fileOf('client.key')];
    const own = (tlsCertFile, tlsKeyFile) => ({ tlsCertFile, tlsKeyFile });
    execFileSync('mkfifo', [fileOf('idle.pipe')]);
    clientOf(t, urls('localhost'), { tlsCaFile: padded('full.crt', 2 ** 24) }).close();
    const wrong = [
      [{ tlsCaFile: fileOf('missing') }, /tlsCaFile.*missing/],
      [{ tlsCaFile: fileOf('garbage.pem') }, /tlsCaFile.*garbage/],
      [{ tlsCaFile: padded('huge.crt', 300e6) }, /^tlsCaFile: .*huge.crt: larger than 16 MiB$/],
      [{ tlsCaFile: padded('over.crt', 2 ** 24 + 1) }, /^tlsCaFile: .*: larger than 16 MiB$/],
      [own('/dev/zero', key), /^tlsCertFile: .dev.zero: larger than 16 MiB$/],
      [own(cert, '/dev/zero'), /^tlsKeyFile: .dev.zero: larger than 16 MiB$/],
      [{ tlsCaFile: fileOf('idle.pipe') }, /tlsCaFile.*idle.pipe: no PEM/],
      [{ tlsCaFile: certificates }, /tlsCaFile.*directory/],
      [{ tls: { servername: 5 } }, /tls.servername: expected a string/],
      [{ tls: { checkServerIdentity: true } }, /tls.checkServerIdentity: expected a function/],
      [own(fileOf('garbage.pem'), key), /tlsCertFile.*garbage/],
      [own(cert, fileOf('garbage.pem')), /tlsKeyFile.*garbage/],
      [own(cert, fileOf('another.key')), /tlsKeyFile/],
      [own(cert, fileOf('encrypted.key')), /tlsKeyFile.*encrypted/],
      [{ tls: { cert: textOf('client.crt'), key: 'no key' } }, /\btls\b/],
    ];
    const faults = [];
    for (const [options, words] of wrong) {
      try {
        clientOf(t, urls('localhost'), options);
        faults.push(`${words}: accepted`);
      } catch (error) {
        if (error.code !== 'EINVAL' || !words.test(error.message)) {
          faults.push(`${words}: ${error.code}, ${error.message}`);
        }
      }
    }
    assert.deepEqual(faults, []);
  });
});

for (const worker of [false, true]) {
  describe(`the option tls, with worker: ${worker}`, together, () => {
    const CLEAR = { code: 'EINVAL', message: /^option tls: no server has a rediss:.* clear text/ };
    const write = (name, ...lines) => {
      const file = path.join(place, `${name}-${worker}`);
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
      if (worker) {
        for (const options of [pinned, context, given({ signal: new AbortController().signal })]) {
          const message = new RegExp(`^option tls.${Object.keys(options.tls).at(-1)}: .*worker`);
          assert.throws(() => clientOf(t, all, options), { code: 'EINVAL', message });
        }
      } else {
        await refused(t, all, pinned, /not the pinned key/);
        await works(t, all, context);
      }
    });

    it('is refused if a password would be sent in clear text', async (t) => {
      const [server] = await serversOf(t, 1, 'requirepass sesame');
      const secret = server.url.replace('//', '//:sesame@');
      const credentialsFile = write('password', 'sesame');
      for (const [url, options] of [
        [secret, {}],
        [server.url, { credentials: () => ({ password: 'sesame' }) }],
        [server.url, { credentialsFile }],
      ]) {
        assert.throws(() => clientOf(t, [url], { worker, tls: {}, ...options }), CLEAR);
      }
      for (const lines of [
        [`nodes = ${secret}`], [`nodes = ${server.url}`, `credentials-file = ${credentialsFile}`],
      ]) {
        const REDLOCK_CONFIG = write('secret.conf', ...lines);
        assert.match(await outputOf(undefined, `{ worker: ${worker}, tls: {} }`, { REDLOCK_CONFIG }),
          /^EINVAL: option tls: .* clear text.*$/);
      }
      assert.equal(await outputOf(secret, `{ worker: ${worker}, tls: undefined }`), 'held');

      const client = clientOf(t, [server.url], { worker, tls: {} });
      await assert.rejects(client.setNodes([secret]), CLEAR);
    });

    it('and the files cause one warning if no server has TLS', async (t) => {
      const urls = urlsOf(await serversOf(t, 1));
      const REDLOCK_CONFIG = write('unused.conf', `nodes = ${urls}`, 'tls-ca = /missing');
      for (const [servers, options, name] of [
        [urls, 'tls: { port: 1 }, tlsCaFile: "/missing"', 'option tls'],
        [urls, 'tlsCaFile: "/missing"', 'tlsCaFile'],
        [urls, 'tlsCertFile: "/missing", tlsKeyFile: "/missing"', 'tlsCertFile'],
        [undefined, '', `${REDLOCK_CONFIG}: line 2: tls-ca`],
      ]) {
        assert.equal(
          await outputOf(servers, `{ worker: ${worker}, ${options} }`, { REDLOCK_CONFIG }),
          `RedlockWarning: ${name}: no server has a rediss:// URL, so the TLS settings are ` +
          'ignored and connections are not encrypted\nheld');
      }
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

// Node.js for Windows is simulated: its platform, its paths, and a file system with these names.
describe('paths of Windows', together, () => {
  const WINDOWS = `const fs = require('node:fs'), path = require('node:path');
    const [files, options] = words.map((word) => JSON.parse(word));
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
      const client = new Redlock(options);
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
      files[name] = path.join(place, `windows-${++made}`);
      fs.writeFileSync(files[name], text);
    }
    const words = [files, options].map((value) => JSON.stringify(value));
    const { said, complained } = await javascript(WINDOWS, words, environment).end();
    return said + complained;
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
