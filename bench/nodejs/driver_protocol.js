'use strict';

const fs = require('node:fs');

/** Announces a phase and waits for bench.py, like driver_wait() in c/driver_protocol.h. */
function wait(moment) {
  fs.writeSync(1, `${moment}\n`);
  fs.readSync(0, Buffer.alloc(8));
}

module.exports = { wait };
