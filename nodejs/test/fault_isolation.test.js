'use strict';
// What breaks around a client, and what stays whole.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { execFileSync } = require('node:child_process');
const { before, describe, it } = require('node:test');
const { clientOf, javascript, tempDir, serversOf, startServers, until, urlsOf } =
  require('./support.js');

const certificates = path.join(tempDir, 'certificates');
const fileOf = (name) => path.join(certificates, name);
const tlsCaFile = fileOf('ca.crt');

before(() => {
  execFileSync(path.join(__dirname, '../../test/live/tls/make_certs.sh'), [certificates]);
});

/** Servers that speak TLS, and their URLs. */
async function secure(t) {
  const servers = await serversOf(t, 3, 'port 0', 'tls-port PORT', 'tls-auth-clients yes',
    `tls-cert-file ${fileOf('server.crt')}`, `tls-key-file ${fileOf('server.key')}`,
    `tls-ca-cert-file ${tlsCaFile}`);
  return [servers, servers.map(({ port }) => `rediss://localhost:${port}`)];
}

it('a fault in the library ends its client, and nothing else', async () => {
  const servers = await startServers(3);
  const program = javascript(`
    const net = require('node:net');
    const client = new Redlock(args, { worker: false });
    const lock = await client.acquire('a', { renew: true });
    const told = new Promise((resolve) => { lock.signal.addEventListener('abort', resolve); });
    const { connect } = net;
    net.connect = () => { throw new Error('the library did not expect this'); };
    console.log('ready');
    await told;
    net.connect = connect;
    console.log(lock.signal.reason.code, lock.held);
    console.log(await client.acquire('b').catch(({ code }) => code));
    await (await new Redlock(args).acquire('b')).release();`, urlsOf(servers));
  await program.waitForOutput('ready');
  await servers[0].ask('CLIENT', 'KILL', 'TYPE', 'normal').catch(() => {});
  const { status, stdout, stderr } = await program.end();
  assert.equal(stderr, '');
  assert.deepEqual([status, stdout.split('\n')], [0, ['ready', 'EFAULT false', 'ECLOSED']]);
});

describe('with TLS', { timeout: 90000 }, () => {
  it('a server that hangs costs no more than one socket', async (t) => {
    const [servers, urls] = await secure(t);
    servers[0].freeze();
    const [tlsCertFile, tlsKeyFile] = [fileOf('client.crt'), fileOf('client.key')];
    let attempts = 0;
    const trace = (line) => { attempts += /node 1.*no answer/.test(line); };
    const client = clientOf(t, urls, {
      tlsCaFile, tlsCertFile, tlsKeyFile, trace, connectTimeout: 100, reconnectMin: 10,
      reconnectMax: 20,
    });
    await (await client.acquire('a')).release();
    const open = () => fs.readdirSync('/proc/self/fd').length;
    const before = open();
    await until(() => attempts > 20);
    assert.ok(open() < before + 10, `${before} files were open, and now ${open()}`);
  });

  it('a certificate that is being written does no harm', async (t) => {
    const [servers, urls] = await secure(t);
    const tlsCertFile = path.join(tempDir, 'renewed.crt');
    const whole = fs.readFileSync(fileOf('client.crt'));
    fs.writeFileSync(tlsCertFile, whole);
    let ups = 0;
    const trace = (line) => { ups += /: up$/.test(line); };
    const options = { tlsCaFile, tlsCertFile, tlsKeyFile: fileOf('client.key'), trace };
    const client = clientOf(t, urls, options);
    const lock = await client.acquire('a', { renew: true });
    await until(() => ups === 3);
    fs.writeFileSync(tlsCertFile, whole.subarray(0, 200));
    await servers[0].ask('CLIENT', 'KILL', 'TYPE', 'normal').catch(() => {});
    await until(() => ups === 4);
    assert.deepEqual([lock.held, lock.signal.aborted], [true, false]);
  });
});
