/**
 * Lists the system entries that an export to Vault or OpenBao (the target) leaves out, each with its reason, and reports those
 * that an operator must know about. `note` reports a harmless difference, and `lose` a loss that the operator must accept. A
 * closed item is data from an earlier migration that could not be converted, and was kept in a disabled form.
 */
import { SETTINGS_PREFIX } from '../../../backup/rows.ts';
import type { ClosedItem } from '../../../model/mounts/closed.ts';
import { recentInterruptions } from '../../../model/mounts/interruptions.ts';
import { RETAINED, type Retained } from '../../../model/mounts/retained.ts';
import { SECONDARIES_PREFIX as DR_SECONDARIES } from '../../../replication/dr/known-secondaries.ts';
import { SECONDARIES_PREFIX } from '../../../replication/performance/rows.ts';
import { STRANDED_PREFIX } from '../../../replication/skeleton/stranded/set.ts';
import { ADOPTION_KEY } from '../../../storage/barrier/barrier.ts';
import type { ExportItem, ExportSection } from '../../contract/exporter.ts';

type ReportRule = readonly [folder: string, report: 'note' | 'loss', path: string, text: string];

const DELETED = 'local/core/recently-deleted/';

const inBoth = (...keys: string[]) => keys.flatMap((key) => [`shared/core/${key}`, `local/core/${key}`]);

const SKIPPED: readonly (readonly [reason: string, ...keys: string[]])[] = [
  [
    'the tables are written last, with the mounts and namespaces that have arrived',
    ...inBoth('mounts', 'mounts-pages/', 'auth', 'auth-pages/'),
    'shared/core/namespaces/',
    'shared/core/namespaces/child/',
  ],
  [
    'a mount leaves or changes its row in one commit, and only mounts with a row are read',
    ...inBoth('mount-deletions/', 'mount-migrations/'),
    'shared/core/tombstones/',
    'local/core/mount-departures/',
  ],
  ['the tables hide the mounts whose data this cluster lacks', 'local/core/held-mounts'],
  ['the view of a mount has its entries in every layout', 'local/core/layout/'],
  ['they belong to the closed items, which are reported', 'local/core/closed/entries/'],
  ['they are reported once if they are in use', DELETED, SETTINGS_PREFIX, SECONDARIES_PREFIX],
  [
    'only a performance secondary applies them, and it cannot export',
    'local/core/staged-writes/',
    'local/core/set-read-only',
  ],
  [
    'the target has its own seal and keyring',
    ...['seal-config', 'sealed-root-key', 'unseal-keys-backup', 'root-keys', 'keyring', 'set-keyring'].map(
      (key) => `shared/core/${key}`,
    ),
  ],
  ['the engines export the passwords that derive from them', ...inBoth('password-salt')],
  [
    'they are the state of replication and backups, which the target lacks',
    ...inBoth('synchronous/'),
    'local/core/copy/',
    'shared/core/epochs',
    'shared/core/performance/',
    'shared/core/performance/filters/',
    'local/replication/dr/roster',
    'local/replication/performance/',
    'local/core/restores/',
    'local/core/warm-standby/',
    'local/core/mended/',
    'shared/core/mended/',
    'local/core/wal-purge',
    'local/backup/',
  ],
  [
    'they describe the nodes, the setup and the upgrades of this cluster',
    ...inBoth('features/'),
    'shared/core/plugins/reloads',
    'shared/core/setup',
    'shared/core/version-history',
    'shared/import/',
  ],
];

const IN_EACH_NAMESPACE: readonly ReportRule[] = [
  [
    DELETED,
    'note',
    'mounts',
    'deleted mounts and namespaces are not exported: recover any that you need before the export',
  ],
];

const IN_ROOT: readonly ReportRule[] = [
  ...IN_EACH_NAMESPACE,
  [
    SECONDARIES_PREFIX,
    'loss',
    'replication/performance',
    'the local mounts, tokens and leases of performance secondaries are not exported. Stop the secondaries: they would go on serving, rotating and revoking',
  ],
  [
    DR_SECONDARIES,
    'note',
    'replication/dr',
    'the target has no DR replication; the secondaries stop together with this cluster',
  ],
  [
    SETTINGS_PREFIX,
    'note',
    'replication/dr/backup',
    'backups are not exported, and the target cannot read them: schedule snapshots there',
  ],
  [
    STRANDED_PREFIX,
    'note',
    'replication/dr/stranded',
    'stranded writes are not exported: put back any that you need before the export',
  ],
];

export const LEFT_BEHIND_EXPORTS: readonly ExportSection[] = [
  ...SKIPPED.flatMap(([skipped, ...all]) => all.map((keys) => ({ keys, skipped }))),
  reported('local/core/closed/items/', async (item) =>
    item.report(
      'loss',
      'not exported: it was kept closed when it came from Vault or OpenBao (see sys/closed)',
      `/${item.json<ClosedItem>().path}`,
    ),
  ),
  reported(RETAINED, async (item) => {
    const { path, isDiscarded } = item.json<Retained>();
    if (!isDiscarded)
      item.report(
        'loss',
        'not exported: its local data is retained, because its shared mount or namespace is missing',
        `/${path}`,
      );
  }),
  reported('local/core/interrupted-calls', async (item) => {
    for (const path of (await recentInterruptions(item.tx, item.now)).paths)
      item.report(
        'note',
        'a call to its external system was interrupted recently: check that its stored credentials work',
        `/${path}`,
      );
  }),
  reported('local/core/raft/autopilot', async (item) =>
    item.report(
      'note',
      'it is not exported: set it again on the target',
      'storage/raft/autopilot/configuration',
    ),
  ),
  reported(ADOPTION_KEY, async (item) =>
    item.report(
      'note',
      'this cluster once adopted damaged or partially synced data: entries that were lost then are missing on the target too',
      'replication/reindex',
    ),
  ),
];

/** Reports the features that this cluster uses and that are not exported, such as replication and backups. */
export async function reportFeaturesInUse(item: ExportItem): Promise<void> {
  if (!item.mount.entry.namespace && Object.keys(item.config.userLockout?.stanzas ?? {}).length > 0)
    item.report(
      'warning',
      "these stanzas are not part of the data: copy them into the target's configuration",
      '/user_lockout',
    );
  for (const [folder, report, path, text] of item.mount.entry.namespace ? IN_EACH_NAMESPACE : IN_ROOT) {
    if ((await item.tx.scan(folder, 1)).length > 0) item.report(report, text, path);
  }
}

function reported(keys: string, report: (item: ExportItem) => Promise<void>): ExportSection {
  return { keys, export: report, ifLeftOut: 'nothing' };
}
