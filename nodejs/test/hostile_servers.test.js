'use strict';
// A server that says too much, or announces too much, costs its own connection and nothing else.

const assert = require('node:assert/strict');
const net = require('node:net');
const { once } = require('node:events');
const { describe, it } = require('node:test');
const { clientOf, javascript, serversOf, together, urlsOf } = require('./support.js');

// In a process of its own, so that it can be faster than the client. It stands before a server, and
// after a subscription it sends valid messages until the connection ends.
const FLOOD = String.raw`
  const net = require('node:net');
  const messages = Buffer.alloc(37 * 20000, '*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$4\r\nmore\r\n');
  const listener = net.createServer((client) => {
    const redis = net.connect(words[0]);
    const more = () => client.write(messages, (error) => error || setImmediate(more));
    client.on('error', () => {}).pipe(redis).on('error', () => {}).on('data', (chunk) => {
      client.write(chunk);
      if (!chunk.includes('\nsubscribe\r')) return;
      console.log('flooding');
      more();
    });
  }).listen(0, '127.0.0.1', () => console.log(String(listener.address().port), 'listening'));`;

describe('beside two good servers', together, () => {
  // The library has 32 bits for a length here.
  for (const reply of ['$4294967295\r\nx', '=4294967295\r\ntxt:', '%2147483648\r\n:1\r\n']) {
    it(`${JSON.stringify(reply)} ends only its connection`, async (t) => {
      const servers = await serversOf(t, 2);
      const rogue = net.createServer((socket) => {
        socket.on('error', () => {}).once('data', () => socket.write(reply));
        socket.on('close', () => rogue.emit('dropped'));
      }).listen(0, '127.0.0.1');
      t.after(() => rogue.close());
      await once(rogue, 'listening');
      const url = `redis://127.0.0.1:${rogue.address().port}`;
      const client = clientOf(t, [...urlsOf(servers), url], { connectTimeout: 120000 });
      await once(rogue, 'dropped');
      await (await client.acquire('job')).release();
    });
  }

  it('a server that never stops talking costs neither memory nor timers', async (t) => {
    const servers = await serversOf(t, 3);
    const flood = javascript(FLOOD, [servers[2].path]);
    t.after(() => flood.child.kill());
    await flood.says('listening');
    for (const server of servers) await server.ask('SET', 'busy', 'by another client');
    const urls = [...urlsOf(servers.slice(0, 2)), `redis://127.0.0.1:${parseInt(flood.said)}`];
    const client = clientOf(t, urls, { nodeTimeout: 10000 });
    client.acquire('busy').catch(() => {});
    await flood.says('flooding');
    const before = process.memoryUsage.rss();
    // No server announces that a key has expired: only a timer of the client finds it out.
    for (const server of servers) await server.ask('SET', 'expires', 'by another', 'PX', 2000);
    await client.acquire('expires', { ttl: 60000 });
    assert.ok(process.memoryUsage.rss() - before < 200e6);
  });
});
