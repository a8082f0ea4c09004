/**
 * How a recovery window is reported. Pure. A span is a restorable period, and a loss is a period that was restorable and no
 * longer is. The warnings name no path and no address, because readiness needs no token.
 */

import {
  type NodeAccess,
  type RecoveryWindow,
  SHARE_DESTINATION,
  type WindowLossCause,
  type WindowWarning,
} from '@holdfast/api/backup';
import { BACKUP } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import { rfc3339 } from '../base/time.ts';
import { windowExtent } from '../replication/operations/findings/failover.ts';
import { finding } from '../replication/operations/findings/table.ts';
import { formatSpan, type Span } from './catalog.ts';
import { formatMoment } from './moment.ts';
import type { Loss } from './window.ts';

export type WindowState = {
  /** Undefined while the contents of the destination are unknown. */
  readonly spans: readonly Span[] | undefined;
  readonly losses: readonly Loss[];
  readonly nodes: readonly NodeAccess[];
  /** On a new server, the current key shares can open the backups from this time on. */
  readonly keysFrom: number;
};

const UNKNOWN_GAUGE = -1;

const CAUSES: Readonly<Record<WindowLossCause, { readonly cause: string; readonly remedy: string }>> = {
  election: {
    cause: 'another node became active, and does not find the earlier files',
    remedy: 'Copy the files from the formerly active node to a destination that all nodes share',
  },
  failover: {
    cause: 'this cluster was promoted, and does not find the files of the former primary',
    remedy: "Copy the former primary's files to the destination",
  },
  'destination-changed': {
    cause: 'the destination was changed',
    remedy: 'Copy the files from the former destination',
  },
  damage: {
    cause: 'a backup file is damaged',
    remedy: 'If you have an intact copy of the file, put it back and run a restore test of that time',
  },
  'missing-files': {
    cause: 'backup files were deleted, or the WAL was truncated before it was backed up',
    remedy: 'If you have copies of the files, put them back',
  },
};

const IN_VERSIONS =
  'If the destination is a bucket with versions, a restore still finds the files: "holdfast operator dr backup list" shows what it can restore.';

const LACKS_KEYS: WindowWarning = {
  kind: 'keys',
  message: 'The backup does not have the last sys/rekey, so on a new server only the old key shares open it.',
  remedy: 'Keep the old shares until "holdfast operator dr backup run" succeeds.',
};

export function windowReport({ spans, losses, nodes, keysFrom }: WindowState): RecoveryWindow {
  const withKeys = spans?.find(({ to }) => to >= keysFrom);
  const from = spans === undefined ? 'unknown' : formatMoment(spans[0]?.from);
  const lacking = nodes.filter(lacksAccess).length;
  const isUncertain = from !== '' && nodes.some(({ access }) => access === 'unknown');
  return {
    from,
    from_any_node: lacking > 0 ? '' : isUncertain ? 'unknown' : from,
    from_current_keys: spans ? formatMoment(withKeys && Math.max(withKeys.from, keysFrom)) : 'unknown',
    lost: losses.map((loss) => ({ ...formatSpan(loss), cause: loss.cause })),
    nodes,
    warnings: [
      ...lossWarnings(losses),
      ...(lacking > 0 ? [accessWarning(lacking)] : []),
      ...(spans?.length && withKeys === undefined ? [LACKS_KEYS] : []),
    ],
  };
}

/** The readiness of one backup. `problem` is '' unless the backup itself fails. */
export function windowCheck(name: string, window: RecoveryWindow, problem: string): Check {
  if (problem !== '' || window.warnings.length > 0)
    return finding('backup-at-risk', { name, window, problem });
  const extent = windowExtent(window);
  const silent = window.nodes.filter(({ access }) => access === 'unknown').length;
  const reason = [
    extent.length > 0 ? 'The backup is complete at the destination.' : 'This node finds the backup files.',
    ...extent,
    ...(silent > 0 ? [`Standby nodes whose access to the files is unknown: ${silent}.`] : []),
  ];
  return BACKUP.of(name).go(reason.join(' '));
}

/** The values of the gauges `holdfast.backup.window_*`. */
export function windowGauges(window: RecoveryWindow, now: number): Readonly<Record<string, number>> {
  const seconds = (from: string) => {
    if (from === 'unknown') return UNKNOWN_GAUGE;
    return from === '' ? 0 : Math.max(0, Math.floor((now - Date.parse(from)) / 1000));
  };
  return {
    'holdfast.backup.window_seconds': seconds(window.from),
    'holdfast.backup.window_any_node_seconds': seconds(window.from_any_node),
    'holdfast.backup.window_current_keys_seconds': seconds(window.from_current_keys),
    'holdfast.backup.window_shrunk': Number(window.lost.length > 0),
    'holdfast.backup.window_nodes_without_access': window.nodes.filter(lacksAccess).length,
    'holdfast.backup.window_needs_old_keys': Number(window.warnings.includes(LACKS_KEYS)),
  };
}

export function lossText({ from, to, cause }: Loss): string {
  const times = from === to ? rfc3339(from) : `${rfc3339(from)} to ${rfc3339(to)}`;
  return `The recovery window has lost ${times}: ${CAUSES[cause].cause}.`;
}

export function lossRemedy({ cause }: Loss): string {
  return CAUSES[cause].remedy;
}

function lossWarnings(losses: readonly Loss[]): readonly WindowWarning[] {
  const newest = losses.at(-1);
  if (newest === undefined) return [];
  const others =
    losses.length > 1
      ? ` Earlier periods that are lost too: ${losses.length - 1}, from ${rfc3339((losses[0] ?? newest).from)} on.`
      : '';
  const versions = ['damage', 'missing-files'].includes(newest.cause) ? ` ${IN_VERSIONS}` : '';
  const remedy = `${lossRemedy(newest)}.${versions} To accept the loss, run "holdfast operator dr backup run -accept-window".`;
  return [{ kind: 'shrunk', message: lossText(newest) + others, remedy }];
}

function accessWarning(count: number): WindowWarning {
  const [nodes, one] = count === 1 ? ['1 node', 'it'] : [`${count} nodes`, 'one of them'];
  return {
    kind: 'nodes',
    message: `${nodes} of this cluster cannot read the backup files. If ${one} takes over, the recovery window is lost.`,
    remedy: SHARE_DESTINATION,
  };
}

function lacksAccess({ access }: NodeAccess): boolean {
  return access === 'missing' || access === 'unreadable';
}
