/** The order of keys: that of their UTF-8 bytes, computed on JavaScript's UTF-16 strings. */

/** The two orders differ only where such units meet. */
const HIGH_UNIT = /[\ud800-\uffff]/;

/** Negative, zero or positive as `a` comes before, equals or comes after `b`. */
export function compareKeys(a: string, b: string): number {
  if (!HIGH_UNIT.test(a)) return a < b ? -1 : Number(a !== b);
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i);
    const y = b.charCodeAt(i);
    if (x !== y) return rank(x) - rank(y);
  }
  return a.length - b.length;
}

/** Index of the first key that is not below `key`. */
export function lowerBound(sorted: readonly string[], key: string): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (compareKeys(sorted[middle] as string, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Surrogates (U+D800..U+DFFF) stand for code points above U+FFFF, whose UTF-8 form comes after that of
 * U+E000..U+FFFF, while as UTF-16 units they come before.
 */
function rank(unit: number): number {
  if (unit < 0xd800) return unit;
  return unit >= 0xe000 ? unit - 0x800 : unit + 0x2000;
}
