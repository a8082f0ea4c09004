/** The expiry job for unit tests: a step that also waits for the engines. */
import { Arrivals } from '../../../base/backlog.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import type { TokenDeps } from '../../tokens/deps.ts';
import { createExpiry } from '../expiry.ts';
import { createSecretRevoker, type RevokeSecret } from '../secret-revoker.ts';

/** Returns how much the step did. Rejects with what a revocation could not store. */
export async function expireDue(
  store: Store,
  deps: TokenDeps & { readonly revokeSecret?: RevokeSecret },
): Promise<number> {
  const { revokeSecret = async () => undefined } = deps;
  const tasks: Promise<void>[] = [];
  const run = (task: (ended: () => boolean) => Promise<void>) => void tasks.push(task(() => false));
  const arrivals = new Arrivals(deps.env.timers);
  const revoker = createSecretRevoker({ env: deps.env, store, arrivals, revokeSecret, run });
  const { done } = await createExpiry(store, deps, revoker)();
  await Promise.all(tasks);
  return done;
}
