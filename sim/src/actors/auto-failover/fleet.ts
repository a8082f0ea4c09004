/** Clients that renew their tokens, as Vault Agent does. R58 checks the responses that they get. */
import { succeeded } from '../../world/api.ts';
import type { World } from '../../world/world.ts';

const TOKENS = 15;
/** So each token is renewed every 30 s, which is well beyond the clock skew. */
const PAUSE_MS = 2000;
const PERIOD = '600s';

/** Resolves once the tokens are on both sites. They are renewed until the returned function looks them all up. */
export async function startFleet(world: World): Promise<() => Promise<void>> {
  const { failovers, scheduler } = world;
  const tokens: string[] = [];
  for (let n = 0; n < TOKENS; n++) {
    const { primary } = failovers;
    const body = { policies: ['default'], period: PERIOD, no_parent: true };
    const reply = await primary.call('update', 'auth/token/create', { token: primary.rootTokens[0], body });
    if (reply.kind !== 'answered' || !succeeded(reply)) throw new Error('the fleet got no token');
    tokens.push((reply.body['auth'] as { client_token: string }).client_token);
  }
  await scheduler.sleep(PAUSE_MS);
  let isRunning = true;
  const run = async () => {
    for (let turn = 0; isRunning && world.busy; turn++, await scheduler.sleep(PAUSE_MS)) {
      // After a failover the last renewal of each token stays the last, until the lookups.
      if (failovers.promotions.length === 0)
        void failovers.primary.call('update', 'auth/token/renew-self', { token: tokens[turn % TOKENS] });
    }
  };
  void run();
  return async () => {
    isRunning = false;
    for (const token of tokens) await failovers.primary.call('read', 'auth/token/lookup-self', { token });
  };
}
