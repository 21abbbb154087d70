'use strict';
// Calls the program's function `credentials`. What it throws may contain the password, as the errors of JSON.parse() do, so only its
// type and code are reported.

const TYPE = /^[A-Za-z_$][\w$]{0,63}$/, CODE = /^[A-Z][A-Z_]{1,39}$/;

/** A failure whose message is safe to show, because the main thread has already passed it through describe(). */
class Described extends Error {}

function describe(thrown) {
  try {
    if (thrown instanceof Described) return thrown.message;
    const name = thrown?.constructor?.name, code = thrown?.code;
    const type = typeof name === 'string' && TYPE.test(name) ? name : typeof thrown;
    return `the function failed with ${type}${typeof code === 'string' && CODE.test(code) ? ` (${code})` : ''}`;
  } catch {
    return 'the function failed';
  }
}

/** Resolves to { user, password }, both of them strings, or to { why }. Never rejects. */
async function askFor(credentials, server) {
  try {
    const { user, password } = await credentials(server) ?? {};
    if (typeof password !== 'string') return { why: 'expected { user, password }' };
    const secret = { user: `${user ?? ''}`, password };
    return (secret.user + password).includes('\0') ? { why: 'the user or the password contains a NUL character' } : secret;
  } catch (thrown) {
    return { why: describe(thrown) };
  }
}

module.exports = { Described, askFor };
