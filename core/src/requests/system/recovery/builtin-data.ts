/**
 * Recovers the policies, identities and token roles of a namespace from a loaded snapshot (`past`) into the live data (`now`).
 * Each built-in mount declares its storage keys in a key table, in groups called families, and each family has a rule that
 * recovers its entries.
 */

import { putUse, USES, type Use } from '../../../backends/engines/identity/mfa/passcode.ts';
import { KEYS as OIDC_KEYS } from '../../../backends/engines/identity/oidc/named-key.ts';
import { withNewPairs } from '../../../backends/engines/identity/oidc/recovery.ts';
import { type Bytes, tryText, utf8 } from '../../../base/bytes.ts';
import type { BuiltinType } from '../../../base/namespace.ts';
import { BUILTIN_TYPES, namespacePath } from '../../../base/namespace.ts';
import { type MfaSecret, SECRETS } from '../../../model/identity/mfa/secrets.ts';
import { familyOf, familyToRecover } from '../../../model/logical/key-table.ts';
import type { MountRecoveryContext, Remark, WritesSinceSnapshot } from '../../../model/logical/recovery.ts';
import { restoreContext } from '../../../model/logical/restore.ts';
import { builtinMount } from '../../../model/mounts/builtin.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import type { NamespaceEntry } from '../../../model/namespaces/registry.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { areasOf, inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import type { Pair } from '../../kernel/snapshots/counterparts.ts';
import { PutBackRules } from '../replication/put-back/rules.ts';
import { keyTableOf } from '../storage-keys.ts';
import { mountsOfNamespace, ownerFor } from './comparison.ts';
import { recoveryContextFor } from './item.ts';
import { laterChanges } from './later-changes.ts';
import { copyKeys, pagesOf, type StagedWrite } from './staged.ts';
import type { RecoveryRun } from './task.ts';
import { accessorIn } from './whole-mount.ts';

export type BuiltinData = {
  readonly remarks: readonly Required<Remark>[];
  /** Without `write` it only checks and counts the entries. */
  readonly copy: (write: StagedWrite | undefined) => Promise<void>;
};

type Source = {
  readonly type: BuiltinType;
  readonly mounts: Pair<MountEntry>;
  readonly later: WritesSinceSnapshot;
};

const PASSCODES_UNKNOWN =
  'It is unknown which MFA passcodes were used last, so those that are valid now are refused.';

/** Prepares the copy, and returns it with remarks on what has changed since the snapshot. */
export async function builtinData(run: RecoveryRun, pair: Pair<NamespaceEntry>): Promise<BuiltinData> {
  const renamed = await accessorRenaming(run, pair);
  const sources: Source[] = [];
  let remarks: readonly Required<Remark>[] = [];
  for (const type of BUILTIN_TYPES.filter((one) => areasOf(one).length > 0)) {
    const mounts = { past: builtinMount(pair.past, type), now: builtinMount(pair.now, type) };
    const source = { type, mounts, later: await run.history.of(mounts.past, mounts.now) };
    remarks = remarks.concat(await laterChanges(run, await recovering(run, run.live, source)));
    sources.push(source);
  }
  return {
    remarks,
    async copy(write) {
      for (const source of sources) {
        const added = new Set(source.later.writes.keys());
        for (const area of areasOf(source.type)) {
          for await (const keys of pagesOf(run, inNamespace(run.past, pair.past), area)) {
            for (const key of keys) added.delete(key);
            await copyEntries(run, source, keys, renamed, write);
          }
        }
        await copyEntries(run, source, [...added], renamed, write);
        if (write && source.type === 'identity' && !run.revives) await repeatRemovals(run, source, write);
      }
    },
  };
}

async function recovering(
  run: RecoveryRun,
  tx: Tx,
  { mounts, later }: Source,
): Promise<MountRecoveryContext> {
  return { ...(await recoveryContextFor(run, tx, mounts, later)), isCopy: false };
}

async function copyEntries(
  run: RecoveryRun,
  source: Source,
  all: readonly string[],
  renamed: (text: string) => string,
  write: StagedWrite | undefined,
): Promise<void> {
  const { mounts } = source;
  const past = inNamespace(run.past, mounts.past.namespace);
  const table = keyTableOf(run.core.backends, mounts.past);
  // Quotas return in the commit that creates the namespace, and used passcodes with their secrets.
  const keys = all.filter(
    (key) =>
      familyToRecover(table, key).recover && !/^\w+\/core\/quotas\//.test(key) && !key.startsWith(USES),
  );
  const isComplete = !keys.some((key) => key.startsWith(SECRETS)) || (await run.history.readAll());
  if (!isComplete) run.note(namespacePath(mounts.now.namespace), PASSCODES_UNKNOWN);
  if (write === undefined) return;
  const rekeyed = new Map<string, Bytes>();
  for (const key of keys.filter((one) => one.startsWith(OIDC_KEYS))) {
    const stored = await past.get(key);
    if (stored) rekeyed.set(key, await withNewPairs(run.core.env, run.snapshot.signal, stored));
  }
  await copyKeys(run, write, keys, async (tx) => {
    const at = await recovering(run, tx, source);
    const put: Tx['put'] = (key, value) => {
      const document = tryText(value);
      tx.put(renamed(key), document === undefined ? value : utf8(renamed(document)));
    };
    const view = inNamespace({ ...viewOf(tx, ''), put }, mounts.now.namespace);
    return async (key) => {
      await familyToRecover(table, key).recover?.(
        { ...at, view },
        key,
        rekeyed.get(key) ?? (await past.get(key)),
      );
      const secret = key.startsWith(SECRETS) ? await getJson<MfaSecret>(view, key) : undefined;
      const use =
        secret && run.history.passcodes.of(secret, await getJson<Use>(past, USES + secret.id), isComplete);
      if (secret && use) putUse(view, secret.id, use);
      await run.pace();
    };
  });
}

/**
 * Removes the entities, aliases, members and clients that were removed after the snapshot, as a restore does. They have index
 * entries, so they cannot be left out of the copy.
 */
async function repeatRemovals(run: RecoveryRun, source: Source, write: StagedWrite): Promise<void> {
  const table = keyTableOf(run.core.backends, source.mounts.past);
  const rules = new PutBackRules(run.core).of(ownerFor(run.core, source.mounts.now));
  const keys = [...source.later.writes.keys()].filter((key) => {
    const family = familyOf(table, key);
    return family?.restore && (family.isLogin || family.class === 'grant');
  });
  await copyKeys(run, write, keys, async (tx) => {
    const at = restoreContext(await recovering(run, tx, source), rules, undefined);
    return async (key) => familyOf(table, key)?.restore?.(at, key, await at.view.get(key));
  });
}

/**
 * Returns a function that replaces the accessors of the namespace's auth methods in a text with those that they get when
 * recovered. They occur in aliases, MFA enforcements and policy templates.
 */
async function accessorRenaming(
  run: RecoveryRun,
  { past, now }: Pair<NamespaceEntry>,
): Promise<(text: string) => string> {
  const accessors = new Map<string, string>();
  for await (const mount of mountsOfNamespace(run.past, past, run.pace))
    accessors.set(
      mount.accessor,
      mount.type === 'token' ? builtinMount(now, 'token').accessor : accessorIn(run.core.env, now, mount),
    );
  return (text) => text.replace(/\bauth_[\w-]+/g, (word) => accessors.get(word) ?? word);
}
