'use strict';
// Starts and ends the worker thread that runs the clients (worker.js). All clients of the current thread share it.

const { fs, worker_threads: { Worker } } = require('./builtins.js');
const { clearTimeout, setTimeout, slept } = require('./clock.js');
const { compile } = require('./machine.js');
const { isDenied } = require('./paths.js');
// The text of worker.js and of the files that it requires. The build generates this file, so that a bundle needs nothing on disk.
const source = require('./worker_source.js');

const IDLE_MS = 1000; // A program that creates one client after another does not start a thread for each.
const CODE_RANGE_MB = 32; // V8 reserves up to 512 MB by default, and the thread has little code.
// V8 aborts the process if it cannot reserve memory for a thread, or later for the program. So unless the program insists on the
// thread, there must also be room for the second copy of the client, and a margin.
const GB = 2 ** 30, THREAD_BYTES = GB / 4;
// The names are those in /proc/self/limits, /proc/self/status and a diagnostic report.
const LIMITS = [
  { name: 'address space', use: 'VmSize', reported: /^virtual_memory_/, wanted: 12 * GB },
  { name: 'data size', use: 'VmData', reported: /^data_seg_size_/, wanted: GB },
];
const NO_ROOM = 'the limit on address space or data size (ulimit -v, ulimit -d) leaves too little room for a thread';
const NO_WORKERS = 'the permission model of Node.js denies worker threads: allow them with --allow-worker';

let current; // { worker, users, timer }

/** Returns how many more bytes the process may map under each of the LIMITS. Only Linux is examined. */
function room() {
  if (process.platform !== 'linux') return [];
  try {
    const [limits, status] = ['limits', 'status'].map((name) => fs.readFileSync(`/proc/self/${name}`, 'latin1'));
    return LIMITS.map(({ name, use }) => {
      const [, limit] = new RegExp(`^Max ${name} +(\\w+)`, 'm').exec(limits), [, kb] = new RegExp(`^${use}:\\s*(\\d+)`, 'm').exec(status);
      return limit === 'unlimited' ? Infinity : limit - kb * 1024;
    });
  } catch { // The permission model denies /proc. A report is slow, and has only the limits.
    const limits = Object.entries(process.report?.getReport().userLimits ?? {});
    return LIMITS.map(({ reported }) => limits.some(([key, { soft }]) => reported.test(key) && soft !== 'unlimited') ? 0 : Infinity);
  }
}

function start() {
  const worker = new Worker(source, {
    eval: true, workerData: { compiled: compile(), slept }, resourceLimits: { codeRangeSizeMb: CODE_RANGE_MB },
    // Do not preload the program's modules into this thread.
    execArgv: [], env: { ...process.env, NODE_OPTIONS: '' },
    // Piping these would open the program's own streams, which makes its synchronous writes to a pipe incomplete.
    stdout: true, stderr: true,
  });
  const thread = { worker, users: new Set(), timer: undefined };
  const stopped = (why) => {
    if (current === thread) current = undefined;
    for (const user of thread.users) user(why);
  };
  worker.on('error', (error) => stopped(error.message));
  worker.on('exit', (status) => stopped(`it exited with status ${status}`));
  worker.unref();
  return thread;
}

function leave(thread, user) {
  if (!thread.users.delete(user) || thread.users.size > 0) return;
  thread.timer = setTimeout(() => {
    if (current === thread) current = undefined;
    thread.worker.postMessage(undefined);
  }, IDLE_MS).unref();
}

/**
 * Sends a client to the thread, and starts the thread if necessary. Throws an Error with the reason if that is impossible.
 * @param insists the program has set worker: true.
 * @param stopped(why) is called if the thread stops, or turns out not to start.
 * @returns leave(), to be called when the client has ended, and whether the address space is limited.
 */
function join(message, transferred, insists, stopped) {
  const left = room();
  if (left.some((bytes, i) => bytes < (insists ? THREAD_BYTES : LIMITS[i].wanted))) throw new Error(NO_ROOM);
  try {
    current ??= start();
  } catch (error) {
    throw new Error(isDenied(error) ? NO_WORKERS : `a thread cannot be started: ${error.message}`);
  }
  const thread = current;
  thread.worker.postMessage(message, transferred);
  clearTimeout(thread.timer);
  thread.users.add(stopped);
  return { leave: () => leave(thread, stopped), isLimited: left.some(Number.isFinite) };
}

module.exports = { join };
