'use strict';
// The tests of acquire.test.js once more, with each client in the main thread.

process.env.TEST_NO_WORKER = 'yes';
require('./acquire.test.js');
