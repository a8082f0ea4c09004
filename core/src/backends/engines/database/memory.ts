/** The in-memory state of a database mount. It is lost whenever the node changes its role, for example from active to standby. */
import type { Slot } from '../../../base/memory.ts';
import type { MountInstance } from '../../../model/logical/instance.ts';

type Memory = {
  /** For each account whose stored password was rejected, and whose current one could not be found: when to search for it again. */
  readonly nextGuesses: Map<string, number>;
  /** On a performance secondary, by account: the password that the database has in place of the stored one. */
  readonly successors: Map<string, { readonly stored: string; readonly password: string }>;
};

const MEMORY: Slot<Memory> = {
  create: () => ({ nextGuesses: new Map(), successors: new Map() }),
};

export function memoryOf(instance: MountInstance): Memory {
  return instance.memory(MEMORY);
}
