'use strict';

const { AsyncResource } = require('./builtins.js').async_hooks;

const root = new AsyncResource('libredlock');
root.emitDestroy(); // Only its context is needed. Jest would report it as an open handle.

/**
 * Call a function that makes a socket or a timer. These outlive the request of the program that has caused them: as part of it, they
 * would keep all that it has (AsyncLocalStorage).
 */
const outside = (make, ...values) => root.runInAsyncScope(make, undefined, ...values);

module.exports = { outside };
