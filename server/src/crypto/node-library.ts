/** The C functions that Node.js exports for addons, including OpenSSL's. */
import type koffi from 'koffi';

export type NodeLibrary = ReturnType<typeof koffi.load>;

/**
 * Loads the FFI package koffi, synchronously and on first use, and returns its handle to this process's C functions. `from` is
 * the URL from which koffi is resolved. Worker threads receive this function as source text.
 */
export function nodeLibrary(from: string): NodeLibrary {
  return process.getBuiltinModule('node:module').createRequire(from)('koffi').load(null);
}
