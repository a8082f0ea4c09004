/** What the engine keeps in the memory of one vault. It holds no secret, and a restart may lose all of it. */
import type { Env } from '../../base/env.ts';
import type { World } from '../../logical/reach.ts';

/** Each key begins with the storage of its mount. */
type Memory = {
  readonly nextSerials: Map<string, number>;
  /** Of accounts whose password was looked for in vain: when to look again. */
  readonly nextGuesses: Map<string, number>;
  readonly locks: Map<string, Promise<unknown>>;
  readonly runningTasks: Map<string, number>;
};

const memories = new WeakMap<Env, Memory>();

export function memoryOf(env: Env): Memory {
  const memory = memories.get(env) ?? {
    nextSerials: new Map(),
    nextGuesses: new Map(),
    locks: new Map(),
    runningTasks: new Map(),
  };
  memories.set(env, memory);
  return memory;
}

/** Runs works of one name one after the other. A work whose deadline passed meanwhile is not begun. */
export async function exclusively<T>(
  { env, turn, signal }: World,
  name: string,
  work: () => Promise<T>,
): Promise<T> {
  const { locks } = memoryOf(env);
  const begin = () => (signal.aborted ? Promise.reject(signal.reason) : work());
  const done = (locks.get(turn + name) ?? Promise.resolve()).then(begin, begin);
  locks.set(turn + name, done);
  try {
    return await done;
  } finally {
    if (locks.get(turn + name) === done) locks.delete(turn + name);
  }
}
