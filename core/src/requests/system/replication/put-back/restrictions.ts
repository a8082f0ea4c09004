/**
 * Finds access that works on this cluster although a stranded write took it away: revoked credentials, and any other lost
 * restriction (invariant R21). It is computed anew each time, so a finding disappears once it is in force. A mark is a storage key
 * that records that a lost write was applied. A write is collateral if it came with or after the lost disable of its mount. An
 * underlying set holds earlier writes of the same lost history.
 */

import { namespacePath } from '../../../../base/namespace.ts';
import { paceOf } from '../../../../base/pace.ts';
import type { FindRevived, PutBackPlan, RevivedCredential } from '../../../../model/logical/lost-writes.ts';
import { removedBy } from '../../../../model/mounts/deletions.ts';
import { mountRequestPath } from '../../../../model/mounts/mount.ts';
import { backendOf } from '../../../../model/mounts/table.ts';
import type { LocatedStrandedSet } from '../../../../replication/operations/stranded-survey.ts';
import { type Tx, withoutWrites } from '../../../../storage/barrier/store.ts';
import { type Core, tokenDeps } from '../../../kernel/core.ts';
import { SYSTEM_MOUNT } from '../../../kernel/routing/system-mount.ts';
import { Endings } from '../stranded/endings.ts';
import { keyOfOwner, type LostChange, lostChanges, putBackContextOf } from '../stranded/lost-changes.ts';
import { hasMark, markKey, putMark } from '../stranded/marks.ts';
import type { MissingRestrictions } from './admission.ts';
import { InterimRules } from './interim-rules.ts';
import { lostWrites, type MountWrites, mountWrites } from './lost-writes.ts';
import { movedTo } from './of-mounts.ts';
import { isNameTaken } from './of-namespaces.ts';
import { type LostWrite, planOf } from './plan.ts';
import { governsLogin, type LostRestriction, policyOf } from './revived-access.ts';
import { underlyingSets } from './underlying-sets.ts';

/** A restriction that is not in force, as one transaction sees it. */
type Found = Pick<LostRestriction, 'kind' | 'closedMount' | 'closedNamespace'> & {
  /** A display name, never the credential itself. */
  readonly name: string;
  readonly path?: string;
  readonly action: PutBackPlan['action'];
  readonly isCredential: boolean;
  /** Puts it in force, and grants nothing. Undefined if only an operator may. */
  readonly narrow: (() => unknown) | undefined;
};

/** A restriction as it was found at first. `findIn` finds it again in a transaction, unless it is in force by then. */
export type Finding = Omit<Found, 'narrow' | 'path'> &
  Omit<LostRestriction, 'findIn'> & {
    /** It only takes access away, so the cluster applies it by itself. */
    readonly narrows: boolean;
    readonly findIn: (tx: Tx) => Promise<Found | undefined>;
  };

export type SetFindings = {
  readonly noted: Finding[];
  /** Lost overwrites. They take no access away, but other writes wait for them. */
  readonly overwrites: LostRestriction[];
  /** The lost writes of policies, logins and identities, which may also grant access. */
  readonly grants: LostWrite[];
  /** The lost writes of ACL policies. */
  readonly policies: LostWrite[];
  readonly interim: InterimRules;
  readonly revokedSince: Endings['revokedSince'];
};

/** Returns the restrictions of one set that are not in force. Throws Refusal if the set cannot be read. */
export async function restrictionsIn(
  core: Core,
  stranded: LocatedStrandedSet,
  known?: MountWrites,
): Promise<SetFindings> {
  const mounts = known ?? (await mountWrites(core, stranded));
  const endings = new Endings(tokenDeps(core));
  const { revokedSince } = endings;
  const findings = {
    noted: [],
    overwrites: [],
    grants: [],
    policies: [],
    interim: new InterimRules(),
    revokedSince,
  };
  await findCredentials(core, stranded, findings, mounts, endings);
  await findRestrictions(core, stranded, findings, mounts);
  return findings;
}

/** Returns the restrictions that the writes of a set may have to wait for. Throws Refusal if a set cannot be read. */
export async function lostRestrictions(
  core: Core,
  stranded: LocatedStrandedSet,
  mounts?: MountWrites,
): Promise<MissingRestrictions> {
  const all = ({ noted, overwrites }: SetFindings) => [...noted, ...overwrites];
  const own = await restrictionsIn(core, stranded, mounts);
  const underlying = await underlyingSets(core, stranded.set);
  let restrictions: readonly LostRestriction[] = all(own);
  let { policies } = own;
  for (const other of underlying ?? []) {
    const earlier = await restrictionsIn(core, other);
    restrictions = restrictions.concat(all(earlier).map((one) => ({ ...one, firstIndex: 0 })));
    policies = earlier.policies.concat(policies);
  }
  return {
    restrictions,
    grants: own.grants,
    policies,
    interim: own.interim,
    isKnown: underlying !== undefined,
  };
}

async function findCredentials(
  core: Core,
  stranded: LocatedStrandedSet,
  findings: SetFindings,
  { recovered }: MountWrites,
  endings: Endings,
): Promise<void> {
  /** The WAL index at which the set disabled a mount, by its uuid. */
  const disabled = new Map<string, number>();
  const changes = await lostChanges(core, stranded, {
    recovered,
    wants: ({ owner, key }) =>
      owner?.mount === SYSTEM_MOUNT ? endings.concern(key) : Boolean(owner?.backend?.revived),
    sees(record) {
      endings.see(record);
      for (const uuid of removedBy(record.ops)) disabled.set(uuid, record.index);
    },
  });
  for (const { here } of recovered) disabled.delete(here.uuid);
  const pace = paceOf(core.env);
  for (const change of changes) {
    await pace();
    const { owner, key, index = 0 } = change;
    // A restore is often used to undo a mistaken disable, which must not empty that mount again.
    if (index >= (disabled.get(owner.mount.uuid) ?? Number.POSITIVE_INFINITY)) continue;
    const find = owner.backend?.revived;
    const mark = markKey(core, stranded, keyOfOwner(owner, key));
    await recordFinding(core, findings, change, async (tx) => {
      const revived = await (find
        ? revivedInMount(core, tx, change, find)
        : endings.revived(tx, change, mark));
      return revived && { ...revived, action: 'delete', isCredential: true, narrow: revived.revoke };
    });
  }
}

async function revivedInMount(
  core: Core,
  tx: Tx,
  change: LostChange,
  find: FindRevived,
): Promise<RevivedCredential | undefined> {
  const at = await putBackContextOf(core, tx, change.owner, [change]);
  return at && find(at, change.key, change.value);
}

async function findRestrictions(
  core: Core,
  stranded: LocatedStrandedSet,
  findings: SetFindings,
  mounts: MountWrites,
): Promise<void> {
  const writes = await lostWrites(core, stranded, {
    rule: (rule) => 'restrictions' in rule || 'restricts' in rule,
    carriesRows: false,
    sees: (op, ruling) => findings.interim.see(op, ruling),
    mounts,
  });
  const pace = paceOf(core.env);
  const moved = new Set(writes.map(({ item }) => movedTo(item)?.uuid));
  for (const write of writes) {
    const isPolicy = policyOf(write) !== undefined;
    if (isPolicy) findings.policies.push(write);
    if (!write.isCollateral && (isPolicy || governsLogin(write.owner.mount, write.how.kind)))
      findings.grants.push(write);
  }
  // Skip writes in a mount that the lost writes created, which is put back with its restrictions, and deletions that a lost
  // disable already covers.
  for (const write of writes.filter(({ owner, isCollateral }) => !owner.isLost && !isCollateral)) {
    for (const { kind } of await core.store.read((tx) =>
      restrictionsOf(core, withoutWrites(tx), stranded, write),
    )) {
      const findIn = async (tx: Tx) =>
        (await restrictionsOf(core, tx, stranded, write)).find((one) => one.kind === kind);
      await recordFinding(core, findings, write, findIn);
    }
    const plan =
      write.how.kind === 'namespace' &&
      (await core.store.read((tx) => planOf(core, withoutWrites(tx), write)));
    if (plan && isNameTaken(plan))
      findings.overwrites.push({
        ...asRestriction(core, write),
        kind: 'namespace',
        closedNamespace: plan.name,
      });
    if (isOverwrite(write, moved.has(write.owner.mount.uuid)))
      findings.overwrites.push(asRestriction(core, write));
    await pace();
  }
  backdateDisables(findings, writes);
}

/**
 * Backdates the disable of a mount, or the deletion of a namespace, so that it also covers the earlier restrictions of the items
 * that it deleted.
 */
function backdateDisables({ noted }: SetFindings, writes: readonly LostWrite[]): void {
  /** By the UUID of the mount, and by the path of each namespace that contains it. */
  const earliest = new Map<string, number>();
  for (const { owner, isCollateral, firstIndex = 0 } of writes) {
    if (!isCollateral) continue;
    const path = namespacePath(owner.mount.namespace);
    const namespaces = [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index + 1));
    for (const name of [owner.mount.uuid, ...namespaces])
      earliest.set(name, Math.min(firstIndex, earliest.get(name) ?? firstIndex));
  }
  for (const [at, one] of noted.entries()) {
    const index = earliest.get(
      (one.kind === 'namespace' ? one.closedNamespace : one.closedMount?.uuid) ?? '',
    );
    if (index !== undefined && index < one.firstIndex) noted[at] = { ...one, firstIndex: index };
  }
}

/**
 * Whether a write replaces an item by another of the same name: it was deleted and written again. In a KV version 1 mount that
 * the lost writes moved, every update counts.
 */
function isOverwrite({ owner, changes }: LostWrite, isMoved: boolean): boolean {
  const isAny = isMoved && backendOf(owner.mount) === 'kv-v1';
  return (
    owner.prefix !== '' &&
    changes.some(({ was, value, wasDeleted }) => was !== '' && value !== undefined && (isAny || wasDeleted))
  );
}

function asRestriction(core: Core, write: LostWrite): LostRestriction {
  const { path, owner, firstIndex = 0 } = write;
  const findIn = async (tx: Tx) => {
    const plan = await planOf(core, tx, write);
    return plan?.state === 'ready' || plan?.state === 'conflict' ? plan : undefined;
  };
  return { kind: 'overwrite', path, owner, source: write, firstIndex, findIn };
}

async function restrictionsOf(
  core: Core,
  tx: Tx,
  stranded: LocatedStrandedSet,
  write: LostWrite,
): Promise<readonly Found[]> {
  const { id, path, how, owner, changes } = write;
  const plan = await planOf(core, tx, write);
  if (plan === undefined || plan.state === 'same' || plan.state === 'done') return [];
  // Release 0.1.0 marks a revocation by its storage key.
  if (
    changes.length === 1 &&
    (await hasMark(tx, markKey(core, stranded, keyOfOwner(owner, changes[0]?.key ?? ''))))
  )
    return [];
  const found: Found[] = [];
  for (const {
    kind = how.kind,
    name = plan.name,
    isCredential = false,
    narrow,
  } of await plan.restrictions()) {
    const mark = markKey(core, stranded, `${id} ${kind}`);
    if (await hasMark(tx, mark)) continue;
    const whole = narrow === 'whole' && plan.state === 'ready' ? plan.apply : undefined;
    found.push({
      kind,
      name: name || path.slice(path.lastIndexOf('/') + 1),
      path,
      action: plan.action,
      isCredential,
      narrow:
        typeof narrow === 'function'
          ? async () => {
              await narrow();
              putMark(tx, mark);
            }
          : whole,
      ...(how.kind === 'mount' && { closedMount: plan.mount }),
      ...(how.kind === 'namespace' && { closedNamespace: plan.name }),
    });
  }
  return found;
}

async function recordFinding(
  core: Core,
  { noted }: SetFindings,
  source: Finding['source'],
  findIn: Finding['findIn'],
): Promise<void> {
  const found = await core.store.read((tx) => findIn(withoutWrites(tx)));
  if (found === undefined) return;
  const { owner, firstIndex = 0 } = source;
  const { narrow, path = mountRequestPath(owner.mount), ...facts } = found;
  noted.push({ ...facts, path, narrows: narrow !== undefined, firstIndex, owner, source, findIn });
}
