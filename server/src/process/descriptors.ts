/** Divides the file descriptors that this process may open. */
import { readdirSync, statSync } from 'node:fs';
import { undefinedOnError } from '@holdfast/api/values';
import {
  HANDSHAKES_MAX,
  HTTP_CONNECTIONS_MAX,
  HTTP_REQUESTS_IN_FLIGHT_MAX,
  LINKS_MAX,
} from '@holdfast/core/base/limits';
import { readOrEmpty } from './memory-limit.ts';

export type DescriptorShares = {
  /** Client connections of all listeners together. */
  readonly connections: number;
  /** Connections to the cluster port that have not presented a certificate yet. */
  readonly strangers: number;
};

/**
 * Kept for the process itself: Node has some 25 open, LevelDB 10 and more while it compacts, the audit devices 16 at most, and
 * configuration, certificates and logs are reopened while the server runs.
 */
const OWN_MAX = 96;
/** For the event loop of each request worker. */
const PER_WORKER = 6;
/** The fraction that the process keeps if the limit is too low for OWN_MAX. */
const OWN_FRACTION = 5 / 8;
/** The cluster port gets twice this fraction of the rest: once for handshakes, and once for links to secondaries. */
const CLUSTER_FRACTION = 1 / 8;
/** A limit of fewer client connections than this causes a warning. */
const CONNECTIONS_LOW = 1024;

/** The process's descriptor limit, or infinity if it cannot be read. Node has already raised it to the hard limit. */
export function descriptorLimit(): number {
  const found = /^Max open files\s+(\d+)/m.exec(readOrEmpty('/proc/self/limits'));
  return found === null ? Number.POSITIVE_INFINITY : Number(found[1]);
}

/** The number of open descriptors, or NaN if it cannot be read. Since Linux 6.2 it needs no directory listing. */
export function openDescriptors(): number {
  return (
    undefinedOnError(() => statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length) ??
    Number.NaN
  );
}

/**
 * The lowest descriptor limit at which LevelDB gets up to 2,000 descriptors for its table files, which makes it faster. Below
 * this limit, clients need them more.
 */
const LIMIT_FOR_TABLES_MIN = 16_384;

/** Whether the limit is high enough for LevelDB to keep many table files open. */
export function hasDescriptorsForTables(): boolean {
  return descriptorLimit() >= LIMIT_FOR_TABLES_MIN;
}

/** Divides the descriptor `limit` among the process itself, the cluster port and client connections. */
export function shareDescriptors(limit: number, listeners: number, workers = 0): DescriptorShares {
  const rest = limit - Math.min(OWN_MAX + workers * PER_WORKER, Math.ceil(limit * OWN_FRACTION));
  const strangers = Math.max(1, Math.min(HANDSHAKES_MAX, Math.floor(rest * CLUSTER_FRACTION)));
  const links = Math.min(LINKS_MAX, strangers);
  const connections = Math.max(1, Math.min(HTTP_CONNECTIONS_MAX * listeners, rest - strangers - links));
  return { connections, strangers };
}

/** The limit on event subscribers, which leaves a quarter of the connections to requests. */
export function subscribersMaxOf({ connections }: DescriptorShares): number {
  return (connections * 3) / 4;
}

/** The limit on requests in flight. It exceeds the connections, or clients that stall could take every slot before the pool evicts one. */
export function requestsInFlightMaxOf({ connections }: DescriptorShares): number {
  return HTTP_REQUESTS_IN_FLIGHT_MAX + Math.max(0, connections - HTTP_CONNECTIONS_MAX);
}

/** A warning for the log if the limit leaves few connections for clients. */
export function lowLimitWarning(limit: number, { connections }: DescriptorShares): string | undefined {
  if (connections >= CONNECTIONS_LOW) return undefined;
  return `this process may open only ${limit} files, which allows ${connections} client connections at a time; raise the limit (LimitNOFILE= in a systemd unit, ulimit -n in a shell)`;
}
