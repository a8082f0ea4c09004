/**
 * Decides which of the new Raft nodes initializes the cluster: the founder. In each round a candidate reads sys/init of the
 * others. There each shows a random ID, and the IDs that it saw in its last round. The lowest ID is the founder, once every node
 * of `retry_join` is uninitialized and every candidate sees the same IDs.
 *
 * A founder runs no further round, so no node that it saw can agree with it on another founder, even after a restart. A node that
 * does not respond may have the data, so a node with a new disk waits for it.
 */
import { isObject } from '@holdfast/api/values';

/** The response of a node to a read of sys/init, or why there is none. */
export type Reply = { readonly address: string; readonly json?: unknown; readonly problem?: string };

/**
 * The result of one round. `sees` lists the candidates' IDs. `obstacle` says why this node may not initialize, and is undefined
 * for the founder.
 */
export type Round = { readonly sees: string; readonly obstacle: string | undefined };

export function assessRound(ownId: string, replies: readonly Reply[]): Round {
  const others: { readonly id?: unknown; readonly sees?: unknown }[] = [];
  for (const { address, json, problem } of replies) {
    const { initialized, self_initialization: shown } = isObject(json) ? json : {};
    if (initialized === true)
      return { sees: '', obstacle: `${address} is initialized, so this node joins it` };
    if (initialized !== false)
      return { sees: '', obstacle: `it is unknown whether ${address} is initialized: ${problem}` };
    if (!isObject(shown)) others.push({});
    else if (shown['id'] !== ownId) others.push(shown);
  }
  if (others.length === 0)
    return { sees: '', obstacle: '"retry_join" names no other node, which may have the data' };
  const candidates = others.filter(({ id }) => typeof id === 'string');
  const ids = [...new Set([ownId, ...candidates.map(({ id }) => String(id))])].sort();
  const sees = ids.join(',');
  if (candidates.some((other) => other.sees !== sees))
    return { sees, obstacle: 'the nodes do not see the same nodes yet; "retry_join" must list all of them' };
  return { sees, obstacle: ids[0] === ownId ? undefined : 'another node initializes the cluster' };
}
