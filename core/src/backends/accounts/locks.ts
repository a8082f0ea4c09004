/** Named per-mount locks that serialize changes to one account. */
import type { Slot } from '../../base/memory.ts';
import { SingleFlight } from '../../base/single-flight.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';

const LOCKS: Slot<SingleFlight<unknown>> = { create: () => new SingleFlight() };

/** Runs `work` under the mount's lock `name`. It is not started when its deadline passed while it waited. */
export async function exclusively<T>(
  { instance, signal }: ExternalContext,
  name: string,
  work: () => Promise<T>,
): Promise<T> {
  const begin = async () => (signal.aborted ? Promise.reject(signal.reason) : work());
  return instance.memory(LOCKS).queue(name, begin);
}
