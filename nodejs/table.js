'use strict';

const DELETIONS_MIN = 64;

/**
 * A Map for entries that are added and deleted all the time. Once a Map is in V8's old generation,
 * it allocates each new hash table there, and its garbage keeps deleted entries alive until a full
 * collection. So the Map is replaced by a young copy now and then, at a constant cost per deletion.
 *
 * An iteration that is in progress may still visit entries that are deleted meanwhile.
 */
class Table {
  #map = new Map();
  #deletions = 0;

  get size() { return this.#map.size; }
  has(key) { return this.#map.has(key); }
  get(key) { return this.#map.get(key); }
  set(key, value) { this.#map.set(key, value); }
  keys() { return this.#map.keys(); }
  values() { return this.#map.values(); }

  delete(key) {
    this.#map.delete(key);
    if (++this.#deletions < DELETIONS_MIN + 8 * this.#map.size) return;
    this.#map = new Map(this.#map);
    this.#deletions = 0;
  }
}

module.exports = { Table };
