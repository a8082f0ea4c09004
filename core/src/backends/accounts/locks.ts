/** Named locks of a mount, which keep two changes of one account apart. */
import type { Slot } from '../../base/memory.ts';
import type { World } from '../../model/logical/reach.ts';

const LOCKS: Slot<Map<string, Promise<unknown>>> = { create: () => new Map() };

/** Runs `work` under the mount's lock `name`. It is not started when its deadline passed while it waited. */
export async function exclusively<T>(
  { instance, signal }: World,
  name: string,
  work: () => Promise<T>,
): Promise<T> {
  const locks = instance.memory(LOCKS);
  const begin = () => (signal.aborted ? Promise.reject(signal.reason) : work());
  const done = (locks.get(name) ?? Promise.resolve()).then(begin, begin);
  locks.set(name, done);
  try {
    return await done;
  } finally {
    if (locks.get(name) === done) locks.delete(name);
  }
}
