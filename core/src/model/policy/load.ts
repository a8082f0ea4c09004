/**
 * Loads the Acl for a list of policy names.
 *
 * Each compiled policy, and each set of them, is a derived value, which is cached with the storage entries that it was computed
 * from: all callers share it, and it is invalidated by the commit that changes a policy. Only the rules with templates are
 * compiled for each identity. An Acl consists of "parts", each an index of compiled rules.
 *
 * A derived value cannot depend on the clock. So an Acl lists the times at which its rules expire, and once one has passed, its
 * caller loads the Acl `asOf` that time, which is another derived value.
 */

import type { Charge } from '../../base/charge.ts';
import { REFERENCE_BYTES } from '../../base/footprint.ts';
import type { Memory } from '../../base/memory.ts';
import { type Namespace, namespaceId, namespacePath, relativeTo } from '../../base/namespace.ts';
import { type Pace, runPaced, UNPACED } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { stepMeter } from '../../base/step-meter.ts';
import { derive } from '../../storage/barrier/derive.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { DerivedKind, ReadTx } from '../../storage/barrier/store.ts';
import type { Acl } from './acl.ts';
import { type AclPart, aclOf, emptyAcl, ROOT_ACL } from './compile.ts';
import { type CompiledPolicy, compiledPolicy, joinExpiries } from './compiled-policy.ts';
import { policyNames } from './names.ts';
import { expireTimeOf, getPolicy } from './policies.ts';
import { compileRules, joinIndexes, type NamedRule } from './rule-index.ts';
import type { TemplateIdentity } from './template.ts';

/** Policies that a token has through groups, in the namespace of its Acl or below, and what their templates see. */
export type DescendantPolicies = {
  readonly namespace: Namespace | undefined;
  readonly names: readonly string[];
  readonly identity: TemplateIdentity;
};

/** `acl` is that of `parts`, which have the rules without templates. */
type PolicySet = {
  readonly parts: readonly AclPart[];
  readonly acl: Acl;
  /** By policy. */
  readonly templated: readonly (readonly NamedRule[])[];
  /** One of its policies was migrated and cannot be parsed, so its holders may do nothing. */
  readonly isUnreadable?: true;
  /** The memory of its policies, which other sets may share. */
  readonly policyBytes?: number;
  readonly bytes: number;
};

type Loader = { readonly memory: Memory; readonly pace: Pace; readonly charge: Charge | undefined };

const POLICY: DerivedKind<CompiledPolicy | undefined> = {
  name: 'policy',
  bytesOf: (policy) => policy?.bytes ?? 0,
  replacesEntries: true,
};
const POLICY_SET: DerivedKind<PolicySet> = { name: 'policies', bytesOf: ({ bytes }) => bytes };

/** An access check costs a lookup for each part, so more policies than this are joined into one. */
const SEPARATE_POLICIES_MAX = 4;
/** A longer policy stays a part of its own: each set would need a reference to each of its rules. */
const JOINED_RULES_MAX = 256;
const ACL_BYTES = 200;
const PART_BYTES = 48;
/** Memory that loading a policy takes, even if there is none of that name. */
const NAME_BYTES = 600;
/** The memory of all policies of one caller: about half a million rules. The cache of derived values holds no more for one. */
const CALLER_POLICIES_BYTES_MAX: number = 64 * 1024 * 1024;

/**
 * The Acl of the named policies for `identity`. Names without a policy grant nothing. `root` counts only alone, as a root token
 * carries it, and only in the root namespace. The rules of `below` join them, each prefixed with the path of its namespace.
 * Throws Refusal 400 if the policies are too large together. What is not cached is charged to `charge`.
 */
export async function loadAcl(
  tx: ReadTx,
  memory: Memory,
  names: readonly string[],
  identity: TemplateIdentity | undefined,
  pace: Pace = UNPACED,
  below: readonly DescendantPolicies[] = [],
  asOf?: number,
  charge?: Charge,
): Promise<Acl> {
  if (isRoot(tx, names)) return ROOT_ACL;
  const loader = { memory, pace, charge };
  const own = await loadSet(tx, loader, names, '', asOf);
  if (
    own.acl.root ||
    own.isUnreadable ||
    (below.length === 0 && (identity === undefined || own.templated.length === 0))
  )
    return own.acl;
  const parts: AclPart[] = [];
  let bytes = ACL_BYTES;
  let policyBytes = 0;
  let { expiries } = own.acl;
  const spend = stepMeter(charge);
  const add = async (set: PolicySet, seen: TemplateIdentity | undefined, namespace?: Namespace) => {
    policyBytes = checkedSize(policyBytes + (set.policyBytes ?? 0));
    for (const part of set.parts) parts.push(namespace ? { ...part, namespace } : part);
    if (seen === undefined || set.templated.length === 0) return;
    const index = await runPaced(compileRules(set.templated.flat(), seen, spend), pace);
    charge?.add(index.bytes);
    parts.push(namespace ? { index, namespace } : { index });
    bytes += index.bytes;
  };
  await add(own, identity);
  for (const { namespace, ...one } of below) {
    const prefix = relativeTo(tx.namespace, namespacePath(namespace));
    const set = await loadSet(inNamespace(tx, namespace), loader, one.names, prefix, asOf);
    if (set.isUnreadable) return set.acl;
    if (set.acl.expiries) expiries = joinExpiries([expiries, set.acl.expiries]);
    // A part without a namespace is the token's own, so the root is named too.
    await add(set, one.identity, { id: namespaceId(namespace), path: namespacePath(namespace) });
  }
  return aclOf(
    parts,
    bytes + PART_BYTES * parts.length + REFERENCE_BYTES * (expiries?.length ?? 0),
    expiries,
  );
}

/** Returns the latest of the Acl's expiry times that has passed by `now`. */
export function lastExpiry({ expiries }: Pick<Acl, 'expiries'>, now: number): number | undefined {
  return expiries?.findLast((time) => time <= now);
}

function checkedSize(policyBytes: number): number {
  if (policyBytes <= CALLER_POLICIES_BYTES_MAX) return policyBytes;
  throw badRequest(
    `the policies of this token need more than ${CALLER_POLICIES_BYTES_MAX / 2 ** 20} MiB of memory together: give the token, its entity and its groups fewer or shorter policies`,
  );
}

function isRoot(tx: ReadTx, names: readonly string[]): boolean {
  return names.length === 1 && names[0] === 'root' && tx.namespace === undefined;
}

/** `prefix` is prepended to the path of each rule. */
function loadSet(
  outer: ReadTx,
  loader: Loader,
  names: readonly string[],
  prefix: string,
  asOf: number | undefined,
): Promise<PolicySet> {
  return derive(outer, POLICY_SET, JSON.stringify([prefix, names, asOf]), async (tx) => {
    const wanted = policyNames(names);
    if (isRoot(tx, wanted)) return { parts: [], acl: ROOT_ACL, templated: [], bytes: ACL_BYTES };
    const policies: CompiledPolicy[] = [];
    let policyBytes = checkedSize(NAME_BYTES * wanted.length);
    loader.charge?.add(policyBytes);
    for (const [at, name] of wanted.entries()) {
      const whole = await loadPolicy(tx, loader, name, prefix, undefined);
      const since = asOf === undefined ? undefined : whole && lastExpiry(whole, asOf);
      const policy = since === undefined ? whole : await loadPolicy(tx, loader, name, prefix, since);
      if (policy?.isUnreadable)
        return { parts: [], acl: emptyAcl(), templated: [], isUnreadable: true, bytes: ACL_BYTES };
      if (policy !== undefined) policies.push(policy);
      policyBytes = checkedSize(policyBytes + (policy?.bytes ?? 0));
      if (at >= SEPARATE_POLICIES_MAX) await loader.pace();
    }
    return { ...(await setOf(policies, loader)), policyBytes };
  });
}

function loadPolicy(
  outer: ReadTx,
  { memory, pace, charge }: Loader,
  name: string,
  prefix: string,
  asOf: number | undefined,
): Promise<CompiledPolicy | undefined> {
  return derive(outer, POLICY, JSON.stringify([prefix, name, asOf]), async (tx) => {
    const stored = await getPolicy(tx, name, asOf);
    if (stored === undefined) return undefined;
    const policy = await compiledPolicy(memory, tx.namespace, { ...stored, prefix, asOf }, pace, charge);
    const end = expireTimeOf(stored);
    return end === Infinity ? policy : { ...policy, expiries: joinExpiries([policy.expiries, end]) };
  });
}

async function setOf(policies: readonly CompiledPolicy[], { pace, charge }: Loader): Promise<PolicySet> {
  const fixed = policies.map((policy) => policy.fixed);
  const short = fixed.filter(({ sorted }) => sorted.length <= JOINED_RULES_MAX);
  const long = fixed.filter(({ sorted }) => sorted.length > JOINED_RULES_MAX);
  const joined =
    short.length > SEPARATE_POLICIES_MAX
      ? await runPaced(joinIndexes(short, stepMeter(charge)), pace)
      : undefined;
  const parts = (joined ? [joined, ...long] : fixed).map((index) => ({ index }));
  const templated = policies.filter((one) => one.templated.length > 0).map((one) => one.templated);
  const expiries = joinExpiries(policies.map((one) => one.expiries));
  const bytes =
    ACL_BYTES +
    (joined?.bytes ?? 0) +
    PART_BYTES * parts.length +
    REFERENCE_BYTES * (templated.length + (expiries?.length ?? 0));
  charge?.add(bytes);
  return { parts, acl: aclOf(parts, 0, expiries), templated, bytes };
}
