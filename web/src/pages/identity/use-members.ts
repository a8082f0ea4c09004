import { hasStatus } from '../../api/server-error.ts';
import { useRead } from '../../api/use-read.ts';
import { type Kind, type Member, membersIn } from './kinds.ts';

export type Members = {
  readonly members: readonly Member[];
  readonly loading: boolean;
  readonly error: unknown;
};

/** All entities or all groups. */
export function useMembers(kind: Kind): Members {
  const { answer, error, loading } = useRead(kind.ids, {}, { operation: 'list' });
  // An empty list is a 404.
  const isNone = hasStatus(error, 404);
  return { members: membersIn(answer?.data), loading, error: isNone ? undefined : error };
}
