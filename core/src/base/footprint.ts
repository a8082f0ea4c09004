/** The heap memory of cached data, estimated for V8 without pointer compression. */

export const REFERENCE_BYTES = 8;
const TEXT_BYTES = 24;
const OBJECT_BYTES = 56;
const WIDE = /[\u0100-\uffff]/;

/** Deep-copies JSON data. A substring keeps its whole parent string in memory, and a copy does not. */
export function detached<T>(data: T): T {
  return JSON.parse(JSON.stringify(data));
}

export function textBytes(text: string): number {
  return TEXT_BYTES + (WIDE.test(text) ? 2 : 1) * text.length;
}

export function textsBytes(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + REFERENCE_BYTES + textBytes(text), OBJECT_BYTES);
}

/** The estimated size of JSON data, maps and sets that share no references. */
export function dataBytes(data: unknown): number {
  if (typeof data === 'string') return textBytes(data);
  if (typeof data !== 'object' || data === null) return 0;
  let bytes = OBJECT_BYTES;
  if (Array.isArray(data) || data instanceof Map || data instanceof Set) {
    for (const item of data) bytes += REFERENCE_BYTES + dataBytes(item);
  } else {
    for (const [name, value] of Object.entries(data))
      bytes += REFERENCE_BYTES + name.length + dataBytes(value);
  }
  return bytes;
}
