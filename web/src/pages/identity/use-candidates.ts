/** The entities or groups that a group can have as members: those of its namespace and of its ancestors. */
import { useEffect, useState } from 'react';
import { call } from '../../api/call.ts';
import { hasStatus } from '../../api/server-error.ts';
import { ancestorsOf, homeStore, isWithin } from '../../session/namespace.ts';
import { useNamespace, useStore } from '../../session/use-store.ts';
import { type Kind, type Member, membersIn } from './kinds.ts';
import { useMembers } from './use-members.ts';

export type Candidates = {
  readonly members: readonly Member[];
  /** There may be others, which the token cannot list. */
  readonly isPartial: boolean;
};

/**
 * The most IDs that are looked up one by one. Each costs a request in every ancestor that cannot be listed. Further members are
 * shown by their IDs.
 */
const LOOKUPS_MAX = 50;

/**
 * Returns the possible members of a group. `stored` holds the IDs of its current members, which are read one by one where an
 * ancestor cannot be listed.
 */
export function useCandidates(kind: Kind, stored: readonly string[]): Candidates {
  const own = useMembers(kind);
  const home = useStore(homeStore);
  const ancestors = ancestorsOf(useNamespace());
  const reachable = ancestors.filter((ancestor) => isWithin(ancestor, home));
  const foreign = stored.filter((id) => !own.members.some((member) => member.id === id));
  const [above, setAbove] = useState<Candidates>({ members: [], isPartial: false });
  const key =
    own.loading || reachable.length === 0 ? undefined : JSON.stringify([kind.name, reachable, foreign]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key stands for the arguments
  useEffect(() => {
    if (key === undefined) return;
    const abort = new AbortController();
    void readAncestors(kind, reachable, foreign, abort.signal).then(
      (found) => abort.signal.aborted || setAbove(found),
    );
    return () => abort.abort();
  }, [key]);
  // The server resolves an ID in the nearest namespace that has it.
  const byId = Map.groupBy([...own.members, ...above.members], ({ id }) => id);
  return {
    members: [...byId.values()].flatMap((same) => same.slice(0, 1)),
    isPartial: own.error !== undefined || above.isPartial || reachable.length < ancestors.length,
  };
}

async function readAncestors(
  kind: Kind,
  namespaces: readonly string[],
  ids: readonly string[],
  signal: AbortSignal,
): Promise<Candidates> {
  const lists = await Promise.all(namespaces.map((namespace) => listIn(kind, namespace, signal)));
  const members = lists.flatMap((list) => list ?? []);
  const unlisted = namespaces.filter((_, at) => lists[at] === undefined);
  const unknown = ids.filter((id) => !members.some((member) => member.id === id)).slice(0, LOOKUPS_MAX);
  const read = await Promise.all(
    unlisted.flatMap((namespace) => unknown.map((id) => readIn(kind, namespace, id, signal))),
  );
  return { members: [...members, ...read.flat()], isPartial: unlisted.length > 0 };
}

/** Undefined when the list cannot be read. */
async function listIn(
  kind: Kind,
  namespace: string,
  signal: AbortSignal,
): Promise<readonly Member[] | undefined> {
  try {
    const { data } = await call(kind.ids, 'list', {}, { namespace, signal });
    return membersIn(data).map((member) => ({ ...member, namespace }));
  } catch (error) {
    return hasStatus(error, 404) ? [] : undefined;
  }
}

/** Empty when it is not there, or cannot be read. */
function readIn(kind: Kind, namespace: string, id: string, signal: AbortSignal): Promise<readonly Member[]> {
  return call(kind.item, 'read', { id }, { namespace, signal }).then(
    ({ data }) => membersIn({ key_info: { [id]: data } }).map((member) => ({ ...member, namespace })),
    () => [],
  );
}
