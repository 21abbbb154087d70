'use strict';
// Shows paths safely in messages. By mistake, a path may be a URL with its password, or the contents of a key file.

const SHOWN_MAX = 300;
const URL_START = /[a-z][a-z\d+.-]+:\/\//i;
const DENIED = 'the permission model of Node.js denies access: allow this path with --allow-fs-read';

/** Returns the path without secrets or control characters, truncated if it is long. */
function shownPath(file) {
  if (file.includes('-----BEGIN')) return '(PEM text instead of a path)';
  const url = URL_START.exec(file);
  const safe = url ? `${file.slice(0, url.index)}${url[0]}...` : file;
  return (safe.length > SHOWN_MAX ? `${safe.slice(0, SHOWN_MAX)}...` : safe)
    .replace(/[\p{Cc}\u2028\u2029]/gu, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Returns the path of the program's script. With --eval or --print there is none, and argv[1] is an argument, which may be secret. */
function scriptPath() {
  const hasCode = process.execArgv.some((flag) => /^(-e|-p|-pe|--eval|--print)(=|$)/.test(flag));
  return hasCode || process.argv[1] === '-' ? 'node' : process.argv[1] ?? 'node';
}

const isDenied = (error) => error.code === 'ERR_ACCESS_DENIED';

module.exports = { DENIED, isDenied, scriptPath, shownPath };
