/**
 * The put-back rules for lost writes below `sys/`, except those to the mount tables. `lost` is the stranded value, and `here`
 * this cluster's. `restricts` and `restrictions` say whether a lost write takes access away.
 */

import { RESTORE_TESTS_PREFIX, readBackups, SETTINGS_PREFIX } from '../../../../backup/rows.ts';
import { type Settings, shareFiles } from '../../../../backup/settings.ts';
import { badRequest } from '../../../../base/refusal.ts';
import {
  KEY as AUDITED_HEADERS,
  type AuditedHeaders,
  DEFAULT_AUDITED_HEADERS,
  getAuditedHeaders,
  setAuditedHeader,
} from '../../../../model/audit/headers.ts';
import {
  type AuditEntry,
  addAuditEntry,
  auditEntryAt,
  isAuditTable,
  removeAuditEntry,
} from '../../../../model/audit/table.ts';
import { ANY_MODE_KEY } from '../../../../model/identity/policy-mode.ts';
import {
  type Collection,
  copyingBy,
  ifPresent,
  type LostRule,
  lostDocument,
  nameBelow,
  namedRows,
  type PutBack,
  settingRow,
  unlessDeleted,
} from '../../../../model/logical/lost-writes.ts';
import { getJson, parseJsonEntry, putJson } from '../../../../storage/barrier/json-entry.ts';
import { CONFIG_KEY as ROTATION_CONFIG } from '../../../../storage/seal/rotation.ts';
import type { Core } from '../../../kernel/core.ts';
import { CORS_KEY } from '../../config/cors.ts';
import { UI_HEADERS_KEY } from '../../config/ui/headers.ts';
import { pluginRules } from './of-plugins.ts';
import { policyRules } from './of-policies.ts';
import { quotaRules } from './of-quotas.ts';
import { REKEY } from './of-rekey.ts';
import { revokedSecondaries } from './of-secondaries.ts';
import { tokenRules } from './of-tokens.ts';

/**
 * Returns the put-back rules for system settings. CORS, UI headers and quotas take effect by themselves, because the server
 * watches their keys.
 */
export function systemRules(core: Core): readonly LostRule[] {
  return [
    ...policyRules(core),
    ...tokenRules(core),
    auditDevices(core),
    auditedHeaders(),
    UI_HEADERS,
    ...quotaRules(core),
    ...pluginRules(core),
    settingRow(CORS_KEY, 'config/cors', ifPresent),
    settingRow(ANY_MODE_KEY, 'config/group-policy-application', ifPresent),
    settingRow(ROTATION_CONFIG, 'rotate/config', unlessDeleted),
    backupSchedules(core),
    REKEY,
    revokedSecondaries(core),
  ];
}

function auditDevices({ audit }: Core): Collection<AuditEntry> {
  return {
    kind: 'audit-device',
    path: 'audit',
    collectionOf: (key) => (isAuditTable(key) ? key : undefined),
    items: (stored) =>
      new Map((stored ? parseJsonEntry<AuditEntry[]>(stored) : []).map((one) => [one.path, one])),
    find: ({ tx }, path) => auditEntryAt(tx, path),
    compared: (entry) => ({ ...entry, uuid: undefined, salt: undefined }),
    itemPath: (path) => `audit/${path.slice(0, -1)}`,
    mayBeLost: ({ lost, here, isLast }) => lost === undefined || here !== undefined || isLast,
    change: ({ tx }, { lost, here }) => ({
      async apply() {
        if (here !== undefined) await removeAuditEntry(tx, here);
        if (lost !== undefined) await addAuditEntry(tx, lost);
        // A device that does not work on this host is refused, as at an enable.
        if (lost !== undefined) await audit.prepare(lost);
      },
    }),
    restricts: ({ lost }) => lost !== undefined,
  };
}

function auditedHeaders(): Collection<AuditedHeaders[string]> {
  return {
    kind: 'audited-header',
    path: 'config/auditing/request-headers',
    collectionOf: (key) => (key === AUDITED_HEADERS ? key : undefined),
    items: (stored) =>
      new Map(Object.entries(stored ? parseJsonEntry<AuditedHeaders>(stored) : DEFAULT_AUDITED_HEADERS)),
    find: async ({ tx }, name) => new Map(Object.entries(await getAuditedHeaders(tx))).get(name),
    itemPath: (name) => `config/auditing/request-headers/${name}`,
    change: ({ tx }, { id, lost }) => ({ apply: async () => void (await setAuditedHeader(tx, id, lost)) }),
    // A removed header may be one that holds a secret.
    restricts: () => true,
  };
}

type UiHeaders = Readonly<Record<string, readonly string[]>>;

const UI_HEADERS: Collection<readonly string[]> = {
  kind: 'ui-header',
  path: 'config/ui/headers',
  collectionOf: (key) => (key === UI_HEADERS_KEY ? key : undefined),
  items: (stored) => new Map(Object.entries(stored ? parseJsonEntry<UiHeaders>(stored) : {})),
  find: async ({ tx }, name) => UI_HEADERS.items(await tx.get(UI_HEADERS_KEY), UI_HEADERS_KEY).get(name),
  itemPath: (name) => `config/ui/headers/${name}`,
  change: ({ tx }, { id, lost }) => ({
    apply: async () =>
      putJson(tx, UI_HEADERS_KEY, { ...(await getJson<UiHeaders>(tx, UI_HEADERS_KEY)), [id]: lost }),
  }),
  restricts: () => true,
};

function backupSchedules({ backups, env }: Core): PutBack {
  return {
    ...namedRows('backup', SETTINGS_PREFIX, 'replication/dr/backup/config/'),
    plan: copyingBy(async (at, rows, copy) => {
      const [name, lost] = [nameBelow(SETTINGS_PREFIX, rows), lostDocument<Settings>(rows)];
      const sharing = (await readBackups(at.tx)).filter(({ settings }) => lost && shareFiles(settings, lost));
      const conflicting = sharing.find((other) => other.name !== name);
      if (conflicting !== undefined)
        throw badRequest(`the backup "${conflicting.name}" uses the same files: delete it first`);
      await copy();
      // Restore tests of other files say nothing about these.
      if (sharing.length === 0) at.tx.delete(RESTORE_TESTS_PREFIX + name);
      at.tx.afterCommit(() => {
        backups.reload(name).catch((error: unknown) => {
          env.log.named('backup').write('error', 'could not start a backup that was put back', {
            name,
            reason: String(error),
          });
        });
      });
    }),
    // The lost change may have stopped writing to a destination that is no longer trusted.
    restrictions: ifPresent,
  };
}
