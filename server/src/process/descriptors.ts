/** How the descriptors that this process may open are shared out. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { HANDSHAKES_MAX, HTTP_CONNECTIONS_MAX, LINKS_MAX } from '@holdfast/core/base/limits';

export type Shares = {
  /** Client connections of all listeners together. */
  readonly connections: number;
  /** Connections to the cluster port that have not shown a certificate yet. */
  readonly strangers: number;
};

/**
 * Kept for the process itself: Node has some 25 open, LevelDB 10 and more while it merges, the audit devices 16 at most,
 * and configuration, certificates and logs are opened anew while the server runs.
 */
const OWN_MAX = 96;
/** For the event loop of each request worker. */
const PER_WORKER = 6;
/** Of a limit so low that not even that is there. */
const OWN_PART = 5 / 8;
/** The cluster port gets twice this part of the rest: for strangers, and for links to secondaries. */
const CLUSTER_PART = 1 / 8;
/** With fewer client connections than this the operator should know. */
const CONNECTIONS_LOW = 1024;

/** The limit of the system; infinite where it cannot be read. Node has raised it as far as it may. */
export function descriptorLimit(): number {
  try {
    const found = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'));
    return found === null ? Number.POSITIVE_INFINITY : Number(found[1]);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}

/** How many are open; NaN where that cannot be read. Since Linux 6.2 it needs no listing. */
export function openDescriptors(): number {
  try {
    return statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length;
  } catch {
    return Number.NaN;
  }
}

/** The storage is faster with up to 2,000 descriptors for its tables. Below this limit clients need them more. */
const LIMIT_FOR_TABLES_MIN = 16_384;

export function hasDescriptorsForTables(): boolean {
  return descriptorLimit() >= LIMIT_FOR_TABLES_MIN;
}

export function shareDescriptors(limit: number, listeners: number, workers = 0): Shares {
  const rest = limit - Math.min(OWN_MAX + workers * PER_WORKER, Math.ceil(limit * OWN_PART));
  const strangers = Math.max(1, Math.min(HANDSHAKES_MAX, Math.floor(rest * CLUSTER_PART)));
  const links = Math.min(LINKS_MAX, strangers);
  const connections = Math.max(1, Math.min(HTTP_CONNECTIONS_MAX * listeners, rest - strangers - links));
  return { connections, strangers };
}

/** Event subscribers leave a quarter of the connections to requests. */
export function subscribersMaxOf({ connections }: Shares): number {
  return (connections * 3) / 4;
}

/** A sentence for the log when clients may miss connections. */
export function lowLimitWarning(limit: number, { connections }: Shares): string | undefined {
  if (connections >= CONNECTIONS_LOW) return undefined;
  return `this process may open only ${limit} files, which allows ${connections} client connections at a time; raise the limit (LimitNOFILE= in a systemd unit, ulimit -n in a shell)`;
}
