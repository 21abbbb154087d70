'use strict';
// The clock and the timers of Node.js, as they were when this file was loaded: tests may put others in their places. Jest may have
// done so before.

const { os, perf_hooks: { performance }, timers } = require('./builtins.js');

const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = timers;
const { now: wall } = Date;
const { hrtime, uptime } = process;
const isFake = (method) => method.clock !== undefined; // Jest and Sinon mark them so.
const nextTick = isFake(process.nextTick) ? setImmediate : process.nextTick;
const STEP_MS = 50;
// Some systems count the seconds since their start, and no parts of them.
const UPTIME_STEP_MS = process.platform === 'linux' ? 10 : 1000;

/** Milliseconds. */
const now = isFake(hrtime) ? () => performance.now() : () => {
  const [seconds, nanoseconds] = hrtime();
  return seconds * 1000 + nanoseconds / 1e6;
};

// now() stands still while the machine is suspended, and leases do not. Then the wall clock runs ahead of it, as it also does if
// that one is set: the time since the machine was started tells the two apart.
let awake = os.uptime() * 1000 - now();
let slept = new Float64Array(new SharedArrayBuffer(8)); // One number, for all threads that share it.
let ahead = wall() - now();

/** Milliseconds of a clock that goes on while the machine is suspended, and that cannot be set. */
function clock() {
  const time = now();
  const difference = wall() - time;
  if (Math.abs(difference - ahead) > STEP_MS) {
    ahead = difference;
    const missed = os.uptime() * 1000 - now() - awake;
    if (missed > STEP_MS + UPTIME_STEP_MS) slept[0] = Math.max(slept[0], missed + UPTIME_STEP_MS);
  }
  return time + slept[0];
}

/** The same for what one thread tells another: now() may be another clock there. */
function commonClock() {
  clock();
  return uptime() * 1000 + slept[0];
}

/** In a new thread: @param common `slept` of the thread that has started it. */
function share(common) {
  slept = common;
  awake -= slept[0];
}

module.exports = {
  clock, commonClock, slept, share, wall, now, nextTick, setTimeout, clearTimeout, setInterval, clearInterval, setImmediate,
};
