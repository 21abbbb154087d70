'use strict';
// A file with certificates or a key, which may be renewed while the program runs.

const { fs, path } = require('./builtins.js');
const { now } = require('./clock.js');

const CHUNK = 65536;
const PIPE_MS = 5000, PIPE_PAUSE_MS = 5; // How long the writer of a pipe may take.

/** Like fs.readSync(), but waits until the time @end for a pipe that has a writer and no data yet. */
function readSome(fd, buffer, end) {
  for (;;) {
    try {
      return fs.readSync(fd, buffer);
    } catch (error) {
      if (error.code !== 'EAGAIN') throw error;
      if (now() > end) throw new Error(`the writer of the pipe did not finish within ${PIPE_MS / 1000} s`);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PIPE_PAUSE_MS);
    }
  }
}

/** Whether OpenSSL skips a byte order mark depends on what precedes it. */
const withoutMarks = (bytes) =>
  Buffer.from(bytes.toString('latin1').replace(/\xef\xbb\xbf(?=-----BEGIN )/g, '\n'), 'latin1');

/** Throws if the file has more than @max bytes. A pipe without a writer is empty. */
function readFile(file, max) {
  const fd = fs.openSync(file, fs.constants.O_RDONLY | (fs.constants.O_NONBLOCK ?? 0));
  try {
    const stats = fs.fstatSync(fd);
    const chunks = [], buffer = Buffer.alloc(CHUNK), end = now() + PIPE_MS;
    for (let sum = 0, size; (size = readSome(fd, buffer, end)) > 0;) {
      sum += size;
      if (sum > max) throw new Error(`larger than ${max / 2 ** 20} MiB`);
      chunks.push(Buffer.from(buffer.subarray(0, size)));
    }
    return [withoutMarks(Buffer.concat(chunks)), versionOf(stats)];
  } finally {
    fs.closeSync(fd);
  }
}

const versionOf = (stats) => stats.isFile() ? [stats.dev, stats.ino, stats.size, stats.mtimeMs].join() : undefined;

class PemFile {
  bytes;
  path;
  max;
  version; // Identifies the state of the file when the bytes were read. It is undefined for a pipe.

  /** Reads the file. Throws if that fails, or if it has more than @max bytes. */
  static read(file, max) {
    const [bytes, version] = readFile(file, max);
    // The program may call chdir().
    return new PemFile({ bytes, version, max, path: path.isAbsolute(file) ? file : path.resolve(file) });
  }

  /** @param members may be a PemFile that another thread has sent. */
  constructor(members) { Object.assign(this, members, { bytes: Buffer.from(members.bytes) }); }

  /** Returns whether the bytes have changed. If it throws, they have not. */
  refresh() {
    if (this.version === undefined) return false; // A pipe can be read only once.
    const stats = fs.statSync(this.path), before = this.bytes;
    if (!stats.isFile()) throw new Error('not a regular file');
    try {
      [this.bytes, this.version] = readFile(this.path, this.max);
    } catch (error) {
      // A program that has dropped its privileges still has the current contents.
      if (versionOf(stats) !== this.version) throw error;
    }
    return !this.bytes.equals(before);
  }
}

module.exports = { PemFile };
