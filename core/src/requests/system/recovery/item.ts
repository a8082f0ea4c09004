/** Recovery of one item of a mount that exists: one transaction, by the rule of its backend. */

import { toBase64, utf8 } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import {
  documents,
  type Later,
  type Recoverable,
  type Recovering,
  type Recovery,
  type RecoveryPlan,
} from '../../../model/logical/recovery.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { type MountEntry, mountRequestPath, pathInNamespace } from '../../../model/mounts/mount.ts';
import { backendOf, mountAt } from '../../../model/mounts/table.ts';
import { PASSWORD_POLICIES } from '../../../model/policy/password-policy.ts';
import { getPolicy, putPolicy } from '../../../model/policy/policies.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { Core } from '../../kernel/core.ts';
import type { Pair } from '../../kernel/snapshots/counterparts.ts';
import { asHandled } from '../capabilities-on.ts';
import { type Comparison, rolledBack, viewFor } from './comparison.ts';
import { checkItemRights } from './item-rights.ts';
import { WAL_IS_INCOMPLETE } from './later-writes.ts';
import type { Permit } from './permits.ts';
import type { Run, Task } from './task.ts';

export type Item = { readonly rule: Recoverable; readonly name: string };

export type ItemOrder = {
  readonly mounts: Pair<MountEntry>;
  readonly rule: Recoverable;
  readonly from: string;
  readonly to: string;
};

const ACL_POLICY: Recoverable = {
  kind: 'policy',
  folder: 'policies/acl/',
  async plan({ past, tx, env }, from, to) {
    const [then, here] = [await getPolicy(past.view, from), await getPolicy(tx, to)];
    if (then === undefined || then.name === 'root') return undefined;
    const apply = async () => void (await putPolicy(tx, to, then.text, paceOf(env)));
    return { here: here && utf8(here.text), isSame: here?.text === then.text, apply };
  },
};

const OF_SYSTEM: Recovery = {
  items: () => [ACL_POLICY, documents('policy', PASSWORD_POLICIES, 'policies/password/')],
  canonical: (_mount, path) => path.replace(/^policy\//, ACL_POLICY.folder),
};

export function recoveryOf({ backends }: Core, mount: MountEntry): Recovery | undefined {
  return mount.type === 'system' ? OF_SYSTEM : backendAt(backends, mount)?.recovery;
}

/** A path below `mount` as its rules have it: without a second name, and in the letter case that is stored. */
export async function canonicalPath(
  { core, live }: Comparison,
  mount: MountEntry,
  given: string,
): Promise<string> {
  const path = recoveryOf(core, mount)?.canonical?.(mount, given) ?? given;
  if (path === '' || path.endsWith('/')) return path;
  const base = pathInNamespace(mount);
  return (await asHandled({ core, tx: inNamespace(live, mount.namespace) }, base + path)).path.slice(
    base.length,
  );
}

/** The item or folder at a canonical path. */
export function itemAt(core: Core, mount: MountEntry, path: string): Item | undefined {
  const rule = recoveryOf(core, mount)
    ?.items(mount)
    .find(({ folder }) => path.startsWith(folder));
  return rule && { rule, name: path.slice(rule.folder.length) };
}

/** Refusal 400 unless both canonical paths name things of one kind that can be recovered. */
export function itemOrder(core: Core, mounts: Pair<MountEntry>, path: string, to: string): ItemOrder {
  const [source, target] = [itemAt(core, mounts.now, path), itemAt(core, mounts.now, to)];
  if (source === undefined) {
    const folders = recoveryOf(core, mounts.now)
      ?.items(mounts.now)
      .map(({ folder }) => folder);
    throw badRequest(
      `this path cannot be recovered${folders ? `: the mount recovers what is below ${folders.join(', ')}` : ''}`,
    );
  }
  if (target?.rule.folder !== source.rule.folder || isFolderName(source.name) !== isFolderName(target.name))
    throw badRequest('the new name must be a path of the same kind in the same mount');
  return { mounts, rule: source.rule, from: source.name, to: target.name };
}

export function isFolderName(name: string): boolean {
  return name === '' || name.endsWith('/');
}

/** What the rules see of a mount in `tx`. */
export async function recoveringOf(
  { core, past, snapshot, note }: Comparison & Pick<Run, 'note'>,
  tx: Tx,
  mounts: Pair<MountEntry>,
  later: Later,
  isLocal = false,
): Promise<Recovering> {
  const mount = mounts.now;
  for (const text of later.notes) note(mountRequestPath(mount), text);
  return {
    env: core.env,
    tx: inNamespace(tx, mount.namespace),
    view: await viewFor(core, tx, mount, isLocal),
    mount,
    past: { view: await viewFor(core, past, mounts.past, isLocal), mount: mounts.past, time: snapshot.time },
    later,
    note(text) {
      if (!later.isKnown) note(mountRequestPath(mount), WAL_IS_INCOMPLETE);
      note(mountRequestPath(mount), text);
    },
  };
}

export function notInSnapshot(): Refusal {
  return new Refusal(404, 'the snapshot has nothing at this path');
}

/** Refusal 409 when the path no longer leads to the mount that was authorized. */
export async function planItem(at: Recovering, { rule, from, to }: ItemOrder): Promise<RecoveryPlan> {
  const { tx, mount } = at;
  const present = await mountAt(tx, mount.table, mount.path);
  if (present?.uuid !== mount.uuid || backendOf(present) !== backendOf(mount))
    throw new Refusal(409, 'the mount was disabled, moved or upgraded during the recovery');
  const plan = await rule.plan(at, from, to);
  if (plan === undefined) throw notInSnapshot();
  return plan;
}

export function itemTask(order: ItemOrder): Task {
  const { mounts, rule, from, to } = order;
  const permit = (name: string, ...needs: Permit['needs']): Permit => ({
    namespace: mounts.now.namespace,
    path: pathInNamespace(mounts.now) + rule.folder + name,
    needs,
  });
  const follows = rule.needsLater && mounts.past;
  /** A digest of what the dry run found at the target. Until it has found something, only an absent item is written. */
  let seen: string | undefined;
  return {
    kind: rule.kind,
    path: mountRequestPath(mounts.now) + rule.folder + from,
    to: mountRequestPath(mounts.now) + rule.folder + to,
    permits: from === to ? [permit(to, 'recover')] : [permit(from, 'read'), permit(to, 'recover')],
    target: mounts.now,
    follows,
    async perform(run, permits) {
      const { core } = run;
      if (run.isDry) seen = '';
      const later = await run.history.of(follows, mounts.now);
      const planIn = async (tx: Tx) => planItem(await recoveringOf(run, tx, mounts, later), order);
      await checkItemRights(run, permits, order, planIn);
      const work = async (tx: Tx) => {
        const { here, isSame, apply } = await planIn(tx);
        const digest = here === undefined ? '' : toBase64(core.env.crypto.sha256(here));
        if (run.isDry) seen = digest;
        if (isSame) return 'same';
        if (seen !== undefined && seen !== digest) return 'conflict';
        await apply();
        tx.afterCommit(() => run.share.countOwn());
        return here === undefined ? 'create' : 'update';
      };
      return run.isDry ? rolledBack(core, work) : core.store.transact(work);
    },
  };
}
