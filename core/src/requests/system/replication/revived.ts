/**
 * Lists access that works on this cluster although a stranded write took it away: revoked credentials, and any other lost
 * restriction (invariant R21). The list is computed for each request, so an item disappears once it is revoked. A mark is a
 * storage key that records that a lost write was applied. A gap is a reason why the list may be incomplete. A write is collateral
 * if it came with or after the lost disable of its mount. An underlying set holds earlier writes of the same lost history.
 */
import { sysReplicationPerformanceRevived } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { sysReplicationDrRevived } from '@holdfast/api/endpoints/sys-replication-safety';
import { sameValue, toHex, utf8 } from '../../../base/bytes.ts';
import { namespacePath } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import type { FindRevived, RevivedCredential } from '../../../model/logical/lost-writes.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { removedBy } from '../../../model/mounts/deletions.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { backendOf } from '../../../model/mounts/table.ts';
import type { LocatedStrandedSet } from '../../../replication/operations/stranded-survey.ts';
import { type Tx, withoutWrites } from '../../../storage/barrier/store.ts';
import { type Core, systemRoutes, tokenDeps } from '../../kernel/core.ts';
import { SYSTEM_MOUNT } from '../../kernel/routing/system-mount.ts';
import { type MissingRestrictions, onlyRemoves, PutBackAdmission } from './put-back/admission.ts';
import { InterimRules } from './put-back/interim-rules.ts';
import { lostWrites, type MountWrites, mountWrites } from './put-back/lost-writes.ts';
import { movedTo } from './put-back/of-mounts.ts';
import { isNameTaken } from './put-back/of-namespaces.ts';
import { type LostWrite, planOf, reasonOf, type WritePlan } from './put-back/plan.ts';
import { governsLogin, type LostRestriction, policyOf } from './put-back/revived-access.ts';
import { PutBackRules } from './put-back/rules.ts';
import { underlyingSets } from './put-back/underlying-sets.ts';
import { Endings } from './revived/endings.ts';
import { LOST_LEASE, lostSecret } from './revived/lost-secrets.ts';
import {
  type KeyOwner,
  keyOfOwner,
  type LostChange,
  lostChanges,
  putBackContextOf,
  viewOfOwner,
} from './stranded/lost-changes.ts';
import { hasMark, markKey, putMark } from './stranded/marks.ts';

/** A revived credential or lost restriction, with the `revoke` function that applies the lost write. */
type Found = RevivedCredential & {
  readonly action?: string;
  /** The API path that applying it writes to. */
  readonly writes?: string;
  /** This cluster has written it since the failover. */
  readonly changedSince?: boolean;
  /** Why only an operator can decide whether to apply it. Absent when it is safe. */
  readonly doubt?: string;
  /** The write that applying it repeats, unless it can only take access away. */
  readonly repeats?: { readonly write: LostWrite; readonly plan: WritePlan };
} & Pick<LostRestriction, 'closedMount' | 'closedNamespace'>;

/** A revived credential or lost restriction, as `revived` lists it. */
export type Revived = {
  readonly owner: KeyOwner;
  readonly item?: unknown;
  readonly shown: Json;
  /** Finds it in a transaction. Undefined once it has ended here too. */
  readonly findIn: (tx: Tx) => Promise<Found | undefined>;
  readonly admission: PutBackAdmission;
  /** The mark of the write that it repeats. */
  readonly mark: string | undefined;
};

/** A revived credential or a lost restriction, as it was found when the request began. */
type SetFinding = LostRestriction &
  Pick<Revived, 'findIn' | 'item'> & { readonly id: string; readonly found: Found };

/** The findings of one stranded set, and why there may be more. */
type SetFindings = {
  readonly noted: Map<string, SetFinding>;
  /** Lost overwrites, which are not listed because they take no access away. */
  readonly overwrites: LostRestriction[];
  /** The lost writes of policies, logins and identities, which may also grant access. */
  readonly grants: LostWrite[];
  /** The lost writes of ACL policies. */
  readonly policies: LostWrite[];
  readonly interim: InterimRules;
  readonly gaps: string[];
};

/** The findings by ID, and why there may be more. */
type Findings = { readonly revived: Map<string, Revived>; readonly gaps: string[] };

const ID_DIGITS = 12;
const CHANGED = 'this cluster has changed it since the failover';
const UNDONE = 'a restore recovered this data, and repeating the deletion would remove it again';

/** Searches all stranded sets of this cluster and its secondaries. `gaps` explains why the result may be incomplete. */
export async function findRevived(core: Core): Promise<Findings> {
  const { sets, unreachable, awaitsFormerPrimary } = await core.replication.surveyStranded();
  const gaps = unreachable.map(
    ({ secondary, reason }) => `The secondary ${secondary} could not be asked: ${reason}.`,
  );
  if (awaitsFormerPrimary)
    gaps.unshift(
      'The former primary does not follow this cluster yet, and only it knows what it revoked last.',
    );
  const findings: Findings = { revived: new Map(), gaps };
  for (const stranded of sets) {
    const setFindings = nothingFound(gaps);
    let isKnown = true;
    const leaveOut = (error: unknown): undefined => {
      if (!(error instanceof Refusal)) throw error;
      const gap = `All or part of a stranded set was left out: ${error.message}.`;
      if (!gaps.includes(gap)) gaps.push(gap);
      isKnown = false;
    };
    for (const search of [findCredentials, findRestrictions, findPluginWrites])
      await search(core, stranded, setFindings).catch(leaveOut);
    const missing = await withUnderlying(core, stranded, setFindings).catch(leaveOut);
    const admission = new PutBackAdmission(
      core,
      stranded,
      missing && isKnown ? missing : { ...nothingFound([]), restrictions: [], isKnown: false },
    );
    await addFindings(core, stranded, setFindings, admission, findings);
    const start = stranded.set.cause === 'restore' ? 'the restore point' : 'the failover';
    if (!stranded.set.complete && stranded.set.cause !== 'damage')
      gaps.push(`The log of the stranded set ${stranded.set.id} does not go back to ${start}.`);
  }
  return findings;
}

function nothingFound(gaps: string[]): SetFindings {
  return { noted: new Map(), overwrites: [], grants: [], policies: [], interim: new InterimRules(), gaps };
}

/** Returns the restrictions that the writes of a set may have to wait for. Throws Refusal if a set cannot be read. */
export async function lostRestrictions(
  core: Core,
  stranded: LocatedStrandedSet,
  mounts?: MountWrites,
): Promise<MissingRestrictions> {
  return withUnderlying(core, stranded, await restrictionsIn(core, stranded, mounts));
}

async function restrictionsIn(
  core: Core,
  stranded: LocatedStrandedSet,
  known?: MountWrites,
): Promise<SetFindings> {
  const mounts = known ?? (await mountWrites(core, stranded));
  const setFindings = nothingFound([]);
  for (const search of [findCredentials, findRestrictions]) await search(core, stranded, setFindings, mounts);
  return setFindings;
}

async function withUnderlying(
  core: Core,
  { set }: LocatedStrandedSet,
  own: SetFindings,
): Promise<MissingRestrictions> {
  const all = ({ noted, overwrites }: SetFindings) => [...noted.values(), ...overwrites];
  const underlying = await underlyingSets(core, set);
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

/** Returns the response fields that say whether the findings are complete, and if not, why. */
export function completeness({ gaps }: Findings): Json {
  return { complete: gaps.length === 0, reason: gaps.join(' ') };
}

async function findCredentials(
  core: Core,
  stranded: LocatedStrandedSet,
  findings: SetFindings,
  mounts?: MountWrites,
): Promise<void> {
  const endings = new Endings(tokenDeps(core));
  const rules = new PutBackRules(core);
  /** When the set disabled a mount, by its uuid. */
  const disabled = new Map<string, number>();
  const { recovered } = mounts ?? (await mountWrites(core, stranded));
  const changes = await lostChanges(core, stranded, {
    recovered,
    wants: ({ owner, key }) =>
      owner?.mount === SYSTEM_MOUNT ? endings.concern(key) : Boolean(owner?.backend?.revived),
    sees(record) {
      endings.see(record);
      for (const uuid of removedBy(record.ops)) disabled.set(uuid, record.time);
    },
  });
  for (const { here } of recovered) disabled.delete(here.uuid);
  const pace = paceOf(core.env);
  for (const change of changes) {
    await pace();
    const { owner, key, time } = change;
    // A restore is often used to undo a mistaken disable, so -revoke must not empty that mount again.
    if ((time ?? 0) >= (disabled.get(owner.mount.uuid) ?? Number.POSITIVE_INFINITY)) continue;
    const find = owner.backend?.revived;
    const mark = markKey(core, stranded.set.id, keyOfOwner(owner, key));
    const ruling = rules.ruling({ owner, key, value: () => change.value });
    const marks = [mark, ...(ruling.way === 'rows' ? [markKey(core, stranded.set.id, ruling.id)] : [])];
    const findIn = async (tx: Tx) =>
      find === undefined
        ? ((await lostSecret(core, tx, change, marks)) ?? endings.revived(tx, change, mark))
        : revivedInMount(core, tx, change, find, marks);
    await recordFinding(core, findings, keyOfOwner(owner, key), change, findIn);
  }
  if (endings.unfinishedPrefix)
    findings.gaps.push('The former primary had not finished revoking a prefix: repeat that revocation here.');
}

/** Finds a revived credential of a mount. `marks` has the mark of the change, then that of the lost write that contains it. */
async function revivedInMount(
  core: Core,
  tx: Tx,
  change: LostChange,
  find: FindRevived,
  marks: readonly string[],
): Promise<Found | undefined> {
  const { owner, key, value, was } = change;
  const at = await putBackContextOf(core, tx, owner, [change]);
  if (at === undefined) return undefined;
  const [own, ofWrite] = marks;
  const marked = (found: Found): Found => ({
    ...found,
    async revoke() {
      await found.revoke();
      if (own !== undefined && ofWrite !== undefined) putMark(tx, own);
    },
  });
  const certain = await find(at, key, value);
  if (certain !== undefined) return marked(certain);
  if (at.untouched || was === '' || (await at.view.get(key)) === undefined) return undefined;
  for (const mark of marks) if (await hasMark(tx, mark)) return undefined;
  // This cluster has changed the entry, but that may have left the credential as it was. So report it with a doubt.
  const possible = await find({ ...at, untouched: true }, key, value);
  return possible && marked({ ...possible, changedSince: true, doubt: CHANGED });
}

async function findRestrictions(
  core: Core,
  stranded: LocatedStrandedSet,
  findings: SetFindings,
  mounts?: MountWrites,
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
      await recordFinding(core, findings, `${write.id} ${kind}`, write, findIn);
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
  for (const [id, one] of noted) {
    const index = earliest.get(
      (one.kind === 'namespace' ? one.closedNamespace : one.closedMount?.uuid) ?? '',
    );
    if (index !== undefined && index < one.firstIndex) noted.set(id, { ...one, firstIndex: index });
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

/** Reports a gap for lost writes of plugins. Only a plugin can read its entries, so any of them may be a restriction. */
async function findPluginWrites(
  core: Core,
  stranded: LocatedStrandedSet,
  { gaps }: SetFindings,
): Promise<void> {
  if (!core.barrier.ledger.features().includes('plugins')) return;
  const pace = paceOf(core.env);
  const paths = new Set<string>();
  for (const { owner, key, value } of await lostChanges(core, stranded, {
    wants: (op) => op.owner?.mount.plugin !== undefined,
  })) {
    const here = await core.store.read(async (tx) => (await viewOfOwner(withoutWrites(tx), owner)).get(key));
    if (!sameValue(here, value)) paths.add(mountRequestPath(owner.mount));
    await pace();
  }
  if (paths.size > 0)
    gaps.push(
      `The stranded set ${stranded.set.id} has writes of the plugins at ${[...paths].join(', ')}, which may have revoked or restricted access: find them in the audit log, repeat them, and drop the set.`,
    );
}

async function restrictionsOf(
  core: Core,
  tx: Tx,
  { set }: LocatedStrandedSet,
  write: LostWrite,
): Promise<readonly Found[]> {
  const { id, path, how, owner, changes } = write;
  const plan = await planOf(core, tx, write);
  if (plan === undefined || plan.state === 'same' || plan.state === 'done') return [];
  // Release 0.1.0 marks a revocation by its storage key.
  if (
    changes.length === 1 &&
    (await hasMark(tx, markKey(core, set.id, keyOfOwner(owner, changes[0]?.key ?? ''))))
  )
    return [];
  const found: Found[] = [];
  for (const { kind = how.kind, name = plan.name, apply, isCertain, danger } of await plan.restrictions()) {
    const mark = markKey(core, set.id, `${id} ${kind}`);
    if (await hasMark(tx, mark)) continue;
    const isUndone =
      set.cause === 'restore' && (kind === 'secret' || (kind === 'key' && plan.action !== 'write'));
    const doubt = isUndone ? UNDONE : (danger ?? (isCertain ? '' : reasonOf(plan)));
    found.push({
      kind,
      name: name || path.slice(path.lastIndexOf('/') + 1),
      path,
      writes: path,
      action: plan.action,
      changedSince: plan.isTouched && plan.state === 'conflict' && !isCertain,
      ...(doubt !== '' && { doubt }),
      ...(!isCertain &&
        !onlyRemoves(write, plan) &&
        how.kind !== 'namespace' && { repeats: { write, plan } }),
      ...(how.kind === 'mount' && { closedMount: plan.mount }),
      ...(how.kind === 'namespace' && { closedNamespace: plan.name }),
      async revoke() {
        if (apply === undefined) return plan.apply();
        await apply();
        putMark(tx, mark);
      },
    });
  }
  return found;
}

async function recordFinding(
  core: Core,
  { noted }: SetFindings,
  name: string,
  source: SetFinding['source'],
  findIn: Revived['findIn'],
): Promise<void> {
  const found = await core.store.read((tx) => findIn(withoutWrites(tx)));
  if (found === undefined) return;
  const id = toHex(core.env.crypto.sha256(utf8(name))).slice(0, ID_DIGITS);
  const { owner } = source;
  const { path = mountRequestPath(owner.mount) } = found;
  const item = 'item' in source ? source.item : undefined;
  noted.set(id, {
    ...found,
    id,
    path,
    firstIndex: source.firstIndex ?? 0,
    owner,
    source,
    item,
    found,
    findIn,
  });
}

async function addFindings(
  core: Core,
  stranded: LocatedStrandedSet,
  { noted }: SetFindings,
  admission: PutBackAdmission,
  { revived }: Findings,
): Promise<void> {
  const { set } = stranded;
  const certain = new Set<LostRestriction>(
    [...noted.values()].filter(({ found }) => found.doubt === undefined),
  );
  const pace = paceOf(core.env);
  for (const { id, kind, path, owner, source, item, found, findIn } of noted.values()) {
    await pace();
    // The former primary and a performance secondary may both keep a write. An incomplete set knows less about it.
    if (!set.complete && revived.has(id)) continue;
    const { name, action = 'revoke', repeats } = found;
    const waits =
      repeats &&
      (await core.store.read((tx) =>
        admission.reason(withoutWrites(tx), repeats.write, repeats.plan, (one) => certain.has(one)),
      ));
    const doubt = waits ?? found.doubt;
    const shown = {
      id,
      kind,
      name,
      path,
      action,
      revoked_time: source.time === undefined || kind === LOST_LEASE ? null : rfc3339(source.time),
      set: set.id,
      changed_since: found.changedSince ?? false,
      needs_id: doubt !== undefined,
      reason: doubt ?? '',
    };
    revived.set(id, { owner, item, shown, findIn, admission, mark: repeats?.write.mark });
  }
}

async function listRevived({ core }: { readonly core: Core }): Promise<Response> {
  const findings = await findRevived(core);
  const credentials = [...findings.revived.values()].map(({ shown }) => shown);
  return { data: { credentials, ...completeness(findings) } };
}

export const revivedRoutes = systemRoutes([sysReplicationDrRevived, sysReplicationPerformanceRevived], {
  read: listRevived,
});
