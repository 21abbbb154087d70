'use strict';

const { AsyncResource } = require('./builtins.js').async_hooks;

const root = new AsyncResource('libredlock');
root.emitDestroy(); // Only its context is needed. Jest would report it as an open handle.

/**
 * Calls a function that creates a socket or a timer, outside the caller's async context. Such handles outlive the
 * request that caused them, and would otherwise keep its AsyncLocalStorage data alive.
 */
const outside = (make, ...values) => root.runInAsyncScope(make, undefined, ...values);

module.exports = { outside };
