'use strict';
// The library spells its options as C does, and speaks of resources and nodes. This respells its messages for JavaScript.

const PATH = String.raw`(?:/|[A-Za-z]:[\\/]|\\\\)`;
const ABOUT_FILE = new RegExp(`^${PATH}`);
// Quotations and absolute paths match as a whole, so they stay as they are. So does a word that is part of an address.
const PIECES = new RegExp(String.raw`(?<=^|[ (])(?:"[^"]*"|'[^']*'|${PATH}.*?(?=: |$)|[a-z_]+(?=$|[,;:.]?(?: (?!=)|$)|\)))`, 'g');
const TERMS = new Map([['node', 'server'], ['nodes', 'servers'], ['resource', 'name'], ['resources', 'names']]);

function optionOf(word, isOption) {
  if (!word.includes('_')) return word;
  const name = word.replace(/^auto_|_ms$/, '').replace(/_(.)/g, (_, letter) => letter.toUpperCase());
  return isOption(name) ? name : word;
}

/** For a message about servers: only the names of options change. */
function respellOptions(text, isOption) {
  return text.includes('_') ? text.replace(PIECES, (piece) => optionOf(piece, isOption)) : text;
}

/**
 * For a message about an argument. One about the settings file keeps the spelling of that file.
 * @param files relative paths that the program has given.
 */
function respell(text, isOption, files) {
  if (ABOUT_FILE.test(text)) return text;
  const file = files.find((each) => text.includes(`: ${each}: `));
  const parts = file === undefined ? [text] : text.split(`: ${file}: `);
  return parts.map((part) => part.replace(PIECES, (piece) => TERMS.get(piece) ?? optionOf(piece, isOption))).join(`: ${file}: `);
}

module.exports = { respell, respellOptions };
