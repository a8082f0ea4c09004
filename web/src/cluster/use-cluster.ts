import { clockText } from '../components/time.ts';
import { serverNow } from '../session/server-clock.ts';
import { useStore } from '../session/use-store.ts';
import { type ThisCluster, thisCluster } from './names.ts';
import { unknownSince } from './poll-timing.ts';
import { type Awaited, awaitedStore, type Cluster, clusterStore } from './watch.ts';

/** Returns the cluster's latest state, and re-renders after every poll. */
export function useCluster(): Cluster {
  return useStore(clusterStore);
}

export function useThisCluster(): ThisCluster {
  return thisCluster(useCluster().seal, location.origin);
}

/** Returns the time since which the cluster's state is unknown, such as `05:42:32 UTC`. Undefined while it is known. */
export function useUnknownSince(): string | undefined {
  const since = unknownSince(useCluster());
  return since === undefined ? undefined : clockText(serverNow() - Math.round(performance.now() - since));
}

/** Returns the requested change of the cluster, such as a promotion, that has not shown in its status yet. */
export function useAwaited(): Awaited | undefined {
  return useStore(awaitedStore);
}

/** Why the server does not allow `command` now, in its words; undefined when it does. */
export function useWhyNot(command: string): string | undefined {
  const { whyNot, needsForce } = useCommandAvailability(command);
  return whyNot ?? needsForce;
}

export type CommandAvailability = {
  /** Why it is refused, also with `force`. */
  readonly whyNot: string | undefined;
  /** Why it needs `force`; undefined when it does not. */
  readonly needsForce: string | undefined;
};

/** Whether the server allows `command` now: as it is, only with `force`, or not at all. */
export function useCommandAvailability(command: string): CommandAvailability {
  const { dr } = useCluster();
  const entry = dr?.commands.find((row) => row.command === command);
  if (entry === undefined || entry.allowed) return { whyNot: undefined, needsForce: undefined };
  return entry.forcible
    ? { whyNot: undefined, needsForce: entry.reason }
    : { whyNot: entry.reason, needsForce: undefined };
}
