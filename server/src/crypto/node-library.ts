/** The C functions that Node.js exports for addons, OpenSSL's among them. Worker threads get the text of this function. */
import type koffi from 'koffi';

export type NodeLibrary = ReturnType<typeof koffi.load>;

/** Loads koffi only now, and synchronously. `from` is the URL of a file of the program. */
export function nodeLibrary(from: string): NodeLibrary {
  return process.getBuiltinModule('node:module').createRequire(from)('koffi').load(null);
}
