/**
 * The rules that recover policies and mount settings from a snapshot. A rule's `plan` compares the item in the snapshot (`past`,
 * `then`) with the live one (`here`), and returns the `apply` function that writes it.
 */

import { utf8 } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import { paceOf } from '../../../base/pace.ts';
import { rfc3339 } from '../../../base/time.ts';
import {
  keptRemarks,
  type Recoverable,
  type Recovery,
  recoverableDocuments,
  requireSameName,
} from '../../../model/logical/recovery.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { MOUNT_TABLES } from '../../../model/mounts/part-search.ts';
import { mountAt, storeMount } from '../../../model/mounts/table.ts';
import { PASSWORD_POLICIES } from '../../../model/policy/password-policy.ts';
import { getPolicy, putPolicy, sameSettings, settingsOf, versionOf } from '../../../model/policy/policies.ts';
import { jsonEntry } from '../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Core } from '../../kernel/core.ts';
import { counterpart } from '../../kernel/snapshots/counterparts.ts';

const ACL_FOLDER = 'policies/acl/';
const PASSWORD_POLICY = recoverableDocuments('policy', PASSWORD_POLICIES, 'policies/password/');

/** Returns the recovery rules of the `sys/` mount. */
export function systemRecovery(core: Core): Recovery {
  return {
    items: () => [
      aclPolicy(core),
      PASSWORD_POLICY,
      ...MOUNT_TABLES.map((table) => tuneRecoveryRule(core, table)),
    ],
    canonical: (_mount, path) => path.replace(/^policy\//, ACL_FOLDER).replace(/^mounts\/auth\//, 'auth/'),
  };
}

/** The recovery rule for ACL policies. A policy that has expired since the snapshot is not recovered. */
function aclPolicy(core: Core): Recoverable {
  return {
    kind: 'policy',
    folder: ACL_FOLDER,
    async plan({ past, tx, env }, from, to) {
      const now = env.clock.now();
      const [then, here] = [await getPolicy(past.view, from, now), await getPolicy(tx, to, now)];
      if (then === undefined || then.name === 'root') return undefined;
      return {
        here: here && utf8(JSON.stringify(settingsOf(here)) + here.text),
        isSame: here?.text === then.text && sameSettings(here, then),
        async apply() {
          await putPolicy(tx, to, then.text, {
            pace: paceOf(env),
            settings: here ? { ...then, version: versionOf(here) + 1, modified: rfc3339(now) } : then,
            useFeature: (feature) => core.replication.versionGate.use(tx, feature),
          });
        },
      };
    },
  };
}

/** The settings of a mount that a recovery restores. */
export function recoverableTuningOf({ description, config: { durability: _kept, ...config } }: MountEntry) {
  return { description, config };
}

/**
 * The recovery rule for the tuning of mounts. An item's name is the path of the mount and `tune`. A mount keeps its versions, and
 * the durability that the cluster's operators chose.
 */
export function tuneRecoveryRule(core: Core, table: MountEntry['table']): Recoverable {
  return {
    kind: 'tune',
    folder: `${table}/`,
    // The recovery is authorized by trying an equivalent tune and rolling it back. This stands in for the result of that tune's
    // plugin test start, which is not needed because the plugin version and the options do not change.
    trialResult: {},
    async plan({ tx, past }, from, to) {
      requireSameName(from, to, 'it is a setting');
      const here = from.endsWith('/tune')
        ? await mountAt(tx, table, from.slice(0, -'tune'.length))
        : undefined;
      const then = here && (await counterpart(inNamespace(past.view, undefined), past.mount.namespace, here));
      if (here === undefined || then === undefined) return undefined;
      const fixedOf = ({ path, options, config }: MountEntry) => [path, options, config.durability ?? null];
      const config = { ...then.config, durability: here.config.durability };
      return {
        here: jsonEntry(recoverableTuningOf(here)),
        isSame: sameJson(recoverableTuningOf(then), recoverableTuningOf(here)),
        remarks: keptRemarks(sameJson(fixedOf(then), fixedOf(here)), MOUNT_KEEPS),
        apply: () => storeMount(tx, { ...here, description: then.description, config }, paceOf(core.env)),
      };
    },
  };
}

/** The remark for the settings of a mount that a recovery does not restore. */
export const MOUNT_KEEPS = 'The mount keeps its present path, options and durability.';
