/** The heap memory of cached data, estimated for V8 without pointer compression. */

export const REFERENCE_BYTES = 8;
const TEXT_BYTES = 24;
const OBJECT_BYTES = 56;
const WIDE = /[\u0100-\uffff]/;

/** A copy of JSON data. A string that was cut from a longer one keeps all of that in memory, and its copy does not. */
export function detached<T>(data: T): T {
  return JSON.parse(JSON.stringify(data));
}

export function textBytes(text: string): number {
  return TEXT_BYTES + (WIDE.test(text) ? 2 : 1) * text.length;
}

export function textsBytes(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + REFERENCE_BYTES + textBytes(text), OBJECT_BYTES);
}
