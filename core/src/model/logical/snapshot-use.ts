/** Parses how a request uses a loaded snapshot: to read from it, or to recover from it. */
import {
  READ_SNAPSHOT_PARAMETER,
  RECOVER_SNAPSHOT_HEADER,
  RECOVER_SNAPSHOT_PARAMETER,
  RECOVER_SOURCE_HEADER,
} from '@holdfast/api/loaded-snapshot';
import type { Request } from './request.ts';

export type SnapshotUse =
  | { readonly kind: 'read'; readonly id: string }
  /** `sourcePath` is in the namespace of the request, and absent for a recovery in place. */
  | { readonly kind: 'recover'; readonly id: string; readonly sourcePath?: string }
  /** An invalid use. It must be refused: as an ordinary request it would read or overwrite the live data. */
  | { readonly kind: 'malformed'; readonly problem: string };

/** The query parameter that replaces the header in a request to a performance primary, which gets no headers. */
const SOURCE_PARAMETER = 'recover_source_path';

const PARAMETERS: readonly string[] = [READ_SNAPSHOT_PARAMETER, RECOVER_SNAPSHOT_PARAMETER, SOURCE_PARAMETER];

/** Returns the request's use of a snapshot, or undefined if it is about the live data. An empty value counts as none, as in Vault. */
export function snapshotUseOf(request: Request): SnapshotUse | undefined {
  const { query, headers, operation, method, path, namespace } = request;
  const read = query[READ_SNAPSHOT_PARAMETER]?.some(Boolean);
  const source = request.forwarded ? query[SOURCE_PARAMETER]?.[0] : headers[RECOVER_SOURCE_HEADER];
  const recovers =
    query[RECOVER_SNAPSHOT_PARAMETER]?.some(Boolean) ||
    headers[RECOVER_SNAPSHOT_HEADER] ||
    source ||
    method === 'RECOVER';
  if (!read && !recovers) return undefined;
  if (recovers && operation !== 'update')
    return malformed('a recovery needs the method POST, PUT or RECOVER');
  if (read && operation !== 'read' && operation !== 'list')
    return malformed(
      `${READ_SNAPSHOT_PARAMETER} is only for reads and lists: a loaded snapshot cannot be changed`,
    );
  const given = read
    ? (query[READ_SNAPSHOT_PARAMETER] ?? [])
    : [...(query[RECOVER_SNAPSHOT_PARAMETER] ?? []), headers[RECOVER_SNAPSHOT_HEADER] ?? ''];
  const [id, other] = new Set(given.map((one) => one.trim().toLowerCase()).filter(Boolean));
  if (id === undefined || other !== undefined)
    return malformed('the request must name exactly one loaded snapshot');
  if (read) return { kind: 'read', id };
  const sourcePath = source && withoutNamespace(source.replace(/^\/+/, ''), namespace?.path ?? '', path);
  if (!source || sourcePath === path) return { kind: 'recover', id };
  if (!sourcePath || sourcePath.split('/').some((name) => /^\.{0,2}$|\p{Cc}/u.test(name)))
    return malformed('the source of a recovery must be the path of one item');
  return { kind: 'recover', id, sourcePath };
}

/** Removes the snapshot parameters from a query, before the endpoint gets it. */
export function withoutSnapshot(query: Request['query']): Request['query'] {
  const others = Object.entries(query).filter(([name]) => !PARAMETERS.includes(name));
  return Object.assign(Object.create(null), Object.fromEntries(others));
}

/** The query to forward to a performance primary. A primary that does not support recovery refuses it. */
export function forwardedQuery(request: Request): Request['query'] {
  const use = snapshotUseOf(request);
  if (use?.kind !== 'recover') return request.query;
  return {
    ...request.query,
    [RECOVER_SNAPSHOT_PARAMETER]: [use.id],
    [SOURCE_PARAMETER]: [use.sourcePath ?? ''],
  };
}

/**
 * Strips the namespace from a source path. A client that puts the namespace in the request path does so in the source too. Both
 * are in one mount, so they have the same first segment.
 */
function withoutNamespace(source: string, namespace: string, path: string): string {
  const first = path.slice(0, path.indexOf('/') + 1);
  if (source.startsWith(first)) return source;
  const prefixes = namespace.split('/').map((_, at, names) => names.slice(at).join('/'));
  return source.slice(prefixes.find((prefix) => source.startsWith(prefix + first))?.length);
}

function malformed(problem: string): SnapshotUse {
  return { kind: 'malformed', problem };
}
