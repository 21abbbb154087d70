'use strict';
// The subset of WASI with which the library reads the environment, the settings file and credentials files.

const { fs, path } = require('./builtins.js');
const { isDenied } = require('./paths.js');

const ERRORS = { EACCES: 2, EBADF: 8, EIO: 29, EISDIR: 31, ELOOP: 32, ENOENT: 44, ENOSYS: 52, ENOTDIR: 54, EPERM: 63 };
const DIRECTORY = 3, REGULAR = 4, OTHER = 0;
const ROOT = 3; // The descriptor of the only preopened directory, '/'. All paths are absolute, and WASI strips their leading '/'.
const FILES = 16; // The offset that is added to the file descriptors of Node.js.
const RIGHTS = 0xffffffffffffffffn;

const kindOf = (stats) => stats.isFile() ? REGULAR : stats.isDirectory() ? DIRECTORY : OTHER;

/**
 * @param machine has the memory that the functions read and write.
 * @param denied(file) is called when the permission model of Node.js refuses a file: WASI has no error for that.
 */
function wasi(machine, denied) {
  const view = () => new DataView(machine.exports.memory.buffer);
  const bytes = (at, size) => new Uint8Array(machine.exports.memory.buffer, at, size);
  // Runs a function, and returns a WASI error number or 0.
  const attempt = (act, file) => {
    try {
      act();
      return 0;
    } catch (error) {
      if (!isDenied(error)) return ERRORS[error.code] ?? ERRORS.EIO;
      denied(file);
      return ERRORS.EPERM;
    }
  };
  // A setuid or setgid program must ignore the environment of its caller.
  const isOurs = process.getuid?.() === process.geteuid?.() && process.getgid?.() === process.getegid?.();
  const read = () => Object.entries(isOurs ? process.env : {}).filter(([name]) => name.startsWith('REDLOCK_'))
    .map(([name, value]) => Buffer.from(`${name}=${name === 'REDLOCK_CONFIG' && value ? path.resolve(value) : value}\0`));
  let environment;

  return {
    environ_sizes_get(count, size) { // The library calls this before environ_get().
      environment = read();
      view().setUint32(count, environment.length, true);
      view().setUint32(size, environment.reduce((sum, each) => sum + each.length, 0), true);
      return 0;
    },
    environ_get(list, text) {
      for (const each of environment) {
        view().setUint32(list, text, true);
        bytes(text, each.length).set(each);
        list += 4;
        text += each.length;
      }
      return 0;
    },
    fd_prestat_get(fd, at) {
      if (fd !== ROOT) return ERRORS.EBADF;
      view().setUint8(at, 0);
      view().setUint32(at + 4, 1, true);
      return 0;
    },
    fd_prestat_dir_name(fd, at, size) {
      bytes(at, size).fill('/'.charCodeAt(0));
      return 0;
    },
    path_open(folder, follow, at, size, how, rights, inherited, flags, opened) {
      // A Windows path with a drive letter, or one that begins with \\, arrives unchanged, and resolve() leaves it as it is.
      const name = path.resolve('/', Buffer.from(bytes(at, size)).toString());
      return attempt(() => view().setUint32(opened, FILES + fs.openSync(name, fs.constants.O_RDONLY | (fs.constants.O_NONBLOCK ?? 0)), true), name);
    },
    fd_read(fd, list, count, got) {
      return attempt(() => {
        let sum = 0;
        for (let i = 0; i < count; i++) {
          const size = view().getUint32(list + 8 * i + 4, true);
          const n = fs.readSync(fd - FILES, bytes(view().getUint32(list + 8 * i, true), size));
          sum += n;
          if (n < size) break;
        }
        view().setUint32(got, sum, true);
      });
    },
    fd_filestat_get(fd, at) {
      return attempt(() => {
        const stats = fs.fstatSync(fd - FILES, { bigint: true });
        bytes(at, 64).fill(0);
        view().setBigUint64(at, stats.dev, true);
        view().setBigUint64(at + 8, stats.ino, true);
        view().setUint8(at + 16, kindOf(stats));
        view().setBigUint64(at + 32, stats.size, true);
        view().setBigUint64(at + 48, stats.mtimeNs, true);
      });
    },
    fd_fdstat_get(fd, at) {
      return attempt(() => {
        bytes(at, 24).fill(0);
        view().setUint8(at, fd === ROOT ? DIRECTORY : kindOf(fs.fstatSync(fd - FILES)));
        view().setBigUint64(at + 8, RIGHTS, true);
        view().setBigUint64(at + 16, RIGHTS, true);
      });
    },
    fd_fdstat_set_flags: () => 0,
    fd_close: (fd) => fd < FILES ? 0 : attempt(() => fs.closeSync(fd - FILES)),
    fd_seek: () => ERRORS.ENOSYS,
    fd_write: () => ERRORS.EBADF, // The library prints nothing.
    proc_exit() { throw new Error('the library exited'); },
  };
}

module.exports = { wasi };
