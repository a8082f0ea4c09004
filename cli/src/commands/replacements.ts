/**
 * The requests that replace or discard data, so that `write` and `delete` ask for the same confirmation as the dedicated
 * commands. A `Question` describes the `effect` to confirm. With `byName`, the user confirms by typing the cluster's name.
 */
import { posix } from 'node:path';
import { parseBool } from '@holdfast/api/values';
import type { Question } from '../input/confirmation.ts';
import type { TreeMap } from '../output/tree.ts';

export const PROMOTION: Question = {
  effect:
    "This makes the cluster the primary. Its data replaces the former primary's, so writes that it has not received will be missing.",
  byName: true,
};

export const FORCED_REVOCATION: Question = {
  effect:
    'This removes the leases under the prefix even if their credentials cannot be revoked. Those stay valid, and are no longer tracked.',
};

export const SERVE_AGAIN: Question = {
  effect:
    'After a completed export, this cluster serves the data as of the export again. Stop the target first: otherwise both servers rotate and revoke. What was written or revoked there is unknown here.',
  byName: true,
};

type Rule = Question & { readonly path: RegExp; applies?(data: TreeMap): boolean };

const isForced = (data: TreeMap): boolean => mayBeTrue(data, 'force');
/** Whether the request is not a dry run. Use it only for paths that have a dry run: any other ignores the field. */
const isReal = (data: TreeMap): boolean => parseBool(String(data.get('dry_run'))) !== true;

const WRITES: readonly Rule[] = [
  {
    path: /^sys\/replication\/(?:dr\/|performance\/)?secondary\/enable$/,
    effect: 'This replaces all data, tokens and key shares of the cluster with those of the primary.',
    byName: true,
  },
  {
    path: /^sys\/replication\/dr\/source\/enable$/,
    effect: 'This replaces all data, tokens and key shares of the cluster with those of the source.',
    byName: true,
  },
  {
    path: /^sys\/replication\/dr\/secondary\/update-primary$/,
    applies: isForced,
    effect:
      'If the token is from another replication set, this replaces all data, tokens and key shares of the cluster.',
    byName: true,
  },
  { path: /^sys\/replication\/(?:dr\/|performance\/)?secondary\/promote$/, ...PROMOTION },
  { path: /^sys\/replication\/dr\/failover$/, applies: isReal, ...PROMOTION },
  {
    path: /^sys\/replication\/dr\/(?:switchover|failback)$/,
    applies: (data) => isForced(data) && isReal(data),
    effect: 'This makes the cluster the primary even if a readiness check fails.',
    byName: true,
  },
  {
    path: /^sys\/replication\/dr\/(?:primary|secondary)\/disable$/,
    applies: isForced,
    effect:
      'This lets the cluster accept writes even if another one serves (split brain). Neither gets the writes of the other.',
    byName: true,
  },
  {
    path: /^sys\/replication\/(?:dr\/|dr\/secondary\/|performance\/)?reindex$/,
    applies: isForced,
    effect:
      'This accepts damaged data as it is, and permanently deletes the unreadable entries of secrets engines.',
    byName: true,
  },
  {
    path: /^sys\/replication\/dr\/backup\/restore$/,
    applies: isReal,
    effect: 'This replaces all data of the cluster and its secondaries with a backup.',
    byName: true,
  },
  {
    path: /^sys\/replication\/(?:dr|performance)\/put-back\/./,
    effect: 'This puts back the selected stranded writes, replacing the current values.',
  },
  {
    path: /^sys\/replication\/(?:performance\/)?primary\/(?:paths|mount)-filter\/./,
    applies: isReal,
    effect:
      'This replaces the paths filter. The secondary deletes its copy of each mount that it loses, and revokes the leases and tokens from it.',
  },
  {
    path: /(?:^|\/)sys\/recovery\/recover$/,
    applies: isReal,
    effect: 'This replaces the selected items with those of the snapshot.',
  },
  { path: /(?:^|\/)sys\/(?:leases\/)?revoke-force\//, ...FORCED_REVOCATION },
  {
    // A transit engine may be mounted anywhere.
    path: /\/restore(?:\/[^/]+)?$/,
    applies: (data) => isForced(data) && data.has('backup'),
    effect:
      'This replaces the transit key. Data that was encrypted with a version which the backup lacks can no longer be decrypted.',
  },
];

export function questionBeforeWrite(typed: string, data: TreeMap): Question | undefined {
  const path = resolved(typed);
  return WRITES.find((rule) => rule.path.test(path) && (rule.applies?.(data) ?? true));
}

export function questionBeforeDelete(
  typed: string,
  query: Readonly<Record<string, readonly string[]>>,
): Question | undefined {
  const path = resolved(typed);
  if (path === 'sys/export' && query['force']?.some((value) => parseBool(value) !== false))
    return SERVE_AGAIN;
  const [, parent, child] = /^(.+\/)?sys\/namespaces\/(.+)/.exec(path) ?? [];
  if (child !== undefined) return namespaceQuestion(`${parent ?? ''}${child}`);
  const [, kind, id = ''] =
    /^sys\/replication\/(?:dr|dr\/secondary|performance)\/(stranded|retained)\/(.+)/.exec(path) ?? [];
  if (kind === undefined) return undefined;
  if (kind === 'stranded') return dropQuestion(id);
  return { effect: `This permanently deletes the retained data ${id}, and revokes its leases and tokens.` };
}

export function namespaceQuestion(path: string): Question {
  return {
    effect: `This deletes the namespace ${path}/ with all its data, and revokes its tokens and leases.`,
  };
}

export function dropQuestion(id: string): Question {
  return { effect: `This permanently deletes the stranded set ${id}. Its writes can no longer be put back.` };
}

export function restoreQuestion(source: string, force: boolean): Question {
  const rest = force
    ? 'With -force the key shares of the restore point replace the current ones. If it is from another cluster, nothing of the current data is kept.'
    : 'Later writes are kept as a stranded set.';
  return {
    effect: `This replaces all data of the cluster and its secondaries with ${source}. ${rest}`,
    byName: true,
  };
}

/** The path that the server gets: the client removes double slashes and dot segments. */
function resolved(typed: string): string {
  return posix.relative('/v1', posix.join('/v1', typed));
}

function mayBeTrue(data: TreeMap, field: string): boolean {
  return data.has(field) && parseBool(String(data.get(field))) !== false;
}
