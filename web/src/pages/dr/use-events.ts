import type { Events } from '@holdfast/api/history';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { type ReplicationType, TYPES } from '../replication/types.ts';

/** The last `limit` events of this cluster, oldest first. */
export function useEvents(type: ReplicationType, limit: number) {
  return useTypedRead<Events>(TYPES[type].events, { limit }, { token: null, everyMs: 3_000 });
}
