/** Reads a server's seal and leader status, and formats them as the rows of `status`. */

import { DETACH_COPY } from '@holdfast/api/conditions/shared-advice';
import type { AnyStatus } from '@holdfast/api/dr-status';
import type { PerformanceStatus } from '@holdfast/api/performance-status';
import { utcOf } from '@holdfast/api/time';
import type { Client } from '../client/client.ts';
import { DR_STATUS, drStatusIn, isStatusClosed, placeOf } from '../client/dr-status.ts';
import { isSealedError } from '../client/errors.ts';
import { lagText, PERFORMANCE_STATUS, performanceStatusIn } from '../client/performance-status.ts';
import type { ExitCode } from '../command.ts';
import { Failure, RequestError } from '../failure.ts';
import type { Terminal } from '../terminal.ts';
import { goRfc3339, goValue } from './go-format.ts';
import { printMapField, printTree } from './print.ts';
import { table } from './table.ts';
import { mapOf, numberOf, type Struct, type Tree, type TreeMap, textOf, textsOf } from './tree.ts';

/** Go's zero time, which Vault prints for "never". */
const NEVER = '0001-01-01T00:00:00Z';

/** The responses of sys/seal-status and sys/leader. */
export type SealStatus = {
  readonly seal: TreeMap;
  readonly leader: TreeMap;
  /** The status of both types of replication, where it was asked for. */
  readonly dr?: AnyStatus;
  readonly performance?: PerformanceStatus;
  /** The listener hides the replication status from this caller. */
  readonly isClosed?: true;
};

/**
 * Builds the seal status to print. Also reads the leader, and for a table the replication roles, which Vault's fields do not
 * show. Throws Failure 1.
 */
export async function sealStatus(client: Client, seal: TreeMap, forTable: boolean): Promise<SealStatus> {
  const status = { seal, leader: await leader(client) };
  if (!forTable || seal.get('sealed') !== false || seal.has('storage_problem')) return status;
  try {
    const dr = drStatusIn(await client.read(DR_STATUS));
    return { ...status, dr, performance: performanceStatusIn(await client.read(PERFORMANCE_STATUS)) };
  } catch (error) {
    if (isStatusClosed(error)) return { ...status, isClosed: true };
    // A Vault or OpenBao server may lack these endpoints.
    if (error instanceof RequestError) return status;
    throw error;
  }
}

async function leader(client: Client): Promise<TreeMap> {
  try {
    return await client.json('GET', 'sys/leader');
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    if (isSealedError(error)) return new Map([['ha_enabled', true]]);
    throw new Failure(1, `Error checking leader status: ${error.message}`);
  }
}

export function printSealStatus(terminal: Terminal, status: SealStatus): ExitCode {
  if (terminal.format !== 'table') return printTree(terminal, sealStruct(status));
  terminal.output(table([['Key', 'Value'], ...rows(status)]));
  return 0;
}

/** One field of `status`, by its name in the JSON output; `ha_mode` also exists in the table. */
export function sealStatusField(terminal: Terminal, status: SealStatus, field: string): ExitCode {
  const fields = new Map<string, Tree>([...status.leader, ...status.seal]);
  fields.set('ha_mode', status.leader.get('is_self') === true ? 'active' : 'standby');
  return printMapField(terminal, fields, field, 'seal status');
}

function rows({
  seal,
  leader,
  dr,
  performance,
  isClosed,
}: SealStatus): readonly (readonly [string, string])[] {
  const sealed = seal.get('sealed') === true;
  const recovery = seal.get('recovery_seal') === true ? 'Recovery ' : '';
  const all: (readonly [string, string])[] = [['Seal Type', textOf(seal.get('type'))]];
  if (recovery !== '') all.push(['Recovery Seal Type', textOf(seal.get('recovery_seal_type'))]);
  all.push(['Initialized', goValue(seal.get('initialized') ?? false)]);
  all.push(['Sealed', String(sealed)]);
  all.push([`Total ${recovery}Shares`, goValue(seal.get('n') ?? 0)]);
  all.push(['Threshold', goValue(seal.get('t') ?? 0)]);
  if (sealed) {
    all.push(['Unseal Progress', `${goValue(seal.get('progress') ?? 0)}/${goValue(seal.get('t') ?? 0)}`]);
    all.push(['Unseal Nonce', textOf(seal.get('nonce'))]);
  }
  if (seal.get('migration') === true) all.push(['Seal Migration in Progress', 'true']);
  all.push(['Version', textOf(seal.get('version'))]);
  all.push(['Build Date', textOf(seal.get('build_date'))]);
  all.push(['Storage Type', textOf(seal.get('storage_type'))]);
  if (textOf(seal.get('cluster_name')) !== '' && textOf(seal.get('cluster_id')) !== '') {
    all.push(['Cluster Name', textOf(seal.get('cluster_name'))]);
    all.push(['Cluster ID', textOf(seal.get('cluster_id'))]);
  }
  if (seal.has('removed_from_cluster'))
    all.push(['Removed From Cluster', goValue(seal.get('removed_from_cluster'))]);
  const ha = leader.get('ha_enabled') === true;
  all.push(['HA Enabled', String(ha)]);
  if (ha && !sealed) all.push(...leaderRows(leader, isClosed ? 'unknown' : '<none>'));
  if (seal.get('recovery_strict') === true) all.push(['Strict Recovery Keys', 'true']);
  if (seal.has('seal_reason')) all.push(['Seal Reason', textOf(seal.get('seal_reason'))]);
  if (seal.get('unsealed_with_recovery_keys') === true)
    all.push(['Unsealed With Recovery Keys', 'true: a restart needs them again, until a seal works']);
  const problem = textOf(seal.get('storage_problem'));
  if (problem !== '') all.push(['Storage Problem', problem]);
  const unfit = seal.get('unfit');
  if (unfit instanceof Map)
    all.push(['Unfit', `${textOf(unfit.get('reason'))}. ${textOf(unfit.get('remedy'))}`]);
  if (seal.get('storage_damaged') === true) all.push(['Storage Damaged', 'true']);
  if (seal.get('isolated_copy') === true) all.push(['Isolated Copy', 'true: no replication and no backups']);
  if (isClosed) all.push(['Replication', 'unknown: this listener needs a valid token in VAULT_TOKEN']);
  return [
    ...all,
    ...counterRows(seal, leader),
    ...standbyRows(dr),
    ...fenceRows(dr),
    ...performanceRows(performance),
  ];
}

/** The rows of a performance secondary, which has its own tokens, and refuses shared writes while it has no link. */
function performanceRows(status: PerformanceStatus | undefined): readonly (readonly [string, string])[] {
  if (status?.mode !== 'secondary') return [];
  if (status.fenced) return [['Performance Mode', `fenced: ${status.fenced.reason}`]];
  const isConnected = status.connection_state === 'ready';
  return [
    ['Performance Mode', isConnected ? 'secondary' : 'secondary, not connected: shared writes are refused'],
    ['Performance Primary', status.primary_cluster_addr || 'none'],
    ['Performance Lag', lagText(status.lag_seconds, isConnected)],
  ];
}

/** The rows of a DR secondary, which is unsealed but serves no clients. */
function standbyRows(dr: AnyStatus | undefined): readonly (readonly [string, string])[] {
  const mode = textOf(dr?.mode);
  if (mode !== 'secondary' && mode !== 'bootstrapping') return [];
  const since = textOf(dr?.lag_unknown_since);
  const silent = since && `, no contact since ${utcOf(since, Date.now())}`;
  return [
    ['DR Mode', `${mode}: this cluster serves no client requests until it is promoted`],
    dr?.source
      ? ['DR Source', `${dr.source.addresses?.join(', ')} (${dr.source.state})`]
      : ['DR Primary', `${textOf(dr?.primary_cluster_addr) || 'none'}${silent}`],
  ];
}

/** The rows of a fenced primary, which is unsealed but serves no clients. Programs that parse Vault's rows ignore these. */
function fenceRows(dr: AnyStatus | undefined): readonly (readonly [string, string])[] {
  if (dr?.role !== 'fenced') return [];
  const { serving } = dr;
  const place = (serving && placeOf(serving)) || 'no known cluster';
  const since = serving?.last_heard ? ` since ${utcOf(serving.last_heard, Date.now())}` : '';
  const [cause, step] = dr.fenced?.copy
    ? ['the original of this copy serves', DETACH_COPY]
    : [
        'another cluster was promoted',
        'rejoin it to the new primary: "operator dr status" shows the commands',
      ];
  return [
    ['Fenced', `true: ${cause}, and this one serves no client requests`],
    ['Serves Now', serving?.silent ? `unknown${since}; it was ${place}` : place],
    ['What To Do', step],
  ];
}

/** `noAddress` stands for an empty address, which a hardened listener may have redacted. */
function leaderRows(leader: TreeMap, noAddress: string): readonly (readonly [string, string])[] {
  const self = leader.get('is_self') === true;
  const all: (readonly [string, string])[] = [
    ['HA Cluster', textOf(leader.get('leader_cluster_address'))],
    ['HA Mode', self ? 'active' : 'standby'],
  ];
  const since = textOf(leader.get('active_time'));
  if (self && since !== '' && since !== NEVER) all.push(['Active Since', goRfc3339(since)]);
  if (!self) all.push(['Active Node Address', textOf(leader.get('leader_address')) || noAddress]);
  if (leader.get('performance_standby') === true) {
    all.push(['Performance Standby Node', 'true']);
    all.push([
      'Performance Standby Last Remote WAL',
      goValue(leader.get('performance_standby_last_remote_wal') ?? 0),
    ]);
  }
  return all;
}

function counterRows(seal: TreeMap, leader: TreeMap): readonly (readonly [string, string])[] {
  const counters = [
    ['Raft Committed Index', 'raft_committed_index'],
    ['Raft Applied Index', 'raft_applied_index'],
    ['Last WAL', 'last_wal'],
  ] as const;
  const all: (readonly [string, string])[] = [];
  for (const [title, field] of counters) {
    const value = leader.get(field);
    if (numberOf(value) !== 0) all.push([title, goValue(value)]);
  }
  const restore = textOf(mapOf(seal.get('restore')).get('message'));
  if (restore !== '') all.push(['Restore', restore]);
  const warnings = textsOf(seal.get('warnings')).filter((warning) => warning !== restore);
  if (warnings.length > 0) all.push(['Warnings', goValue(warnings)]);
  return all;
}

/** Fields in Vault's order; those that Vault leaves out when empty are left out. */
function sealStruct({ seal, leader }: SealStatus): Struct {
  const filled = (source: TreeMap, name: string): Tree | undefined => {
    const value = source.get(name);
    return value === '' || value === 0 || value === false || value === null ? undefined : value;
  };
  return {
    type: textOf(seal.get('type')),
    initialized: seal.get('initialized') ?? false,
    sealed: seal.get('sealed') ?? false,
    t: seal.get('t') ?? 0,
    n: seal.get('n') ?? 0,
    progress: seal.get('progress') ?? 0,
    nonce: textOf(seal.get('nonce')),
    version: textOf(seal.get('version')),
    build_date: textOf(seal.get('build_date')),
    migration: seal.get('migration') ?? false,
    cluster_name: filled(seal, 'cluster_name'),
    cluster_id: filled(seal, 'cluster_id'),
    recovery_seal: seal.get('recovery_seal') ?? false,
    recovery_seal_type: filled(seal, 'recovery_seal_type'),
    storage_type: filled(seal, 'storage_type'),
    removed_from_cluster: seal.get('removed_from_cluster'),
    warnings: filled(seal, 'warnings'),
    migration_done_at_epoch: filled(seal, 'migration_done_at_epoch'),
    recovery_strict: filled(seal, 'recovery_strict'),
    seal_state: filled(seal, 'seal_state'),
    seal_reason: filled(seal, 'seal_reason'),
    restore: seal.get('restore'),
    unsealed_with_recovery_keys: filled(seal, 'unsealed_with_recovery_keys'),
    ha_enabled: leader.get('ha_enabled') ?? false,
    is_self: filled(leader, 'is_self'),
    active_time: goRfc3339(textOf(leader.get('active_time')) || NEVER),
    leader_address: filled(leader, 'leader_address'),
    leader_cluster_address: filled(leader, 'leader_cluster_address'),
    performance_standby: filled(leader, 'performance_standby'),
    performance_standby_last_remote_wal: filled(leader, 'performance_standby_last_remote_wal'),
    last_wal: filled(leader, 'last_wal'),
    raft_committed_index: filled(leader, 'raft_committed_index'),
    raft_applied_index: filled(leader, 'raft_applied_index'),
  };
}
