/**
 * Resolves a token to its caller: identity, policies and ACL.
 *
 * An alias holds the metadata of its latest login, and several logins can share an alias: all secret IDs of a role, all JWTs of a
 * user. Templates see the metadata of the token's own login instead. Tokens of every version hold it already.
 */

import type { Charge } from '../../base/charge.ts';
import { dataBytes, textsBytes } from '../../base/footprint.ts';
import { TOKEN_DEPTH_MAX } from '../../base/limits.ts';
import type { Memory } from '../../base/memory.ts';
import { isWithin, namespacePath, relativeTo, sameNamespace } from '../../base/namespace.ts';
import { type Pace, paceOf } from '../../base/pace.ts';
import { fieldOf } from '../../base/parsed.ts';
import { permissionDenied } from '../../base/refusal.ts';
import { derive } from '../../storage/barrier/derive.ts';
import { getFrozenJson } from '../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { DerivedKind, ReadTx } from '../../storage/barrier/store.ts';
import type { StringMap } from '../identity/alias.ts';
import { entityOfToken, type IdentityOfToken, identityOfToken } from '../identity/entity.ts';
import { applyingIn, type Membership, type NamespacedIdentity } from '../identity/foreign-groups.ts';
import { applicableMemberships } from '../identity/request-groups.ts';
import { EXTERNAL } from '../mounts/external-plugins.ts';
import { findMountInCluster } from '../mounts/table.ts';
import type { Acl } from '../policy/acl.ts';
import { aclBelow } from '../policy/acl-below.ts';
import { emptyAcl } from '../policy/compile.ts';
import { lastExpiry, loadAcl } from '../policy/load.ts';
import { policyNames } from '../policy/names.ts';
import type { TemplateAlias, TemplateIdentity } from '../policy/template.ts';
import { tokenKey } from '../tokens/keys.ts';
import type { TokenEntry } from '../tokens/token.ts';
import type { Caller } from './context.ts';

/** The fields of a token that its identity depends on. */
type Login = Pick<TokenEntry, 'namespace' | 'entityId' | 'parent' | 'mountPath' | 'metadata' | 'internal'>;

type Timing = Parameters<typeof paceOf>[0];

/** How to load the identity of a token. `read` must depend only on `facts`, which are JSON, and on the entries that it reads. */
export type IdentitySource<Facts> = {
  readonly facts: Facts;
  readonly read: (tx: ReadTx, facts: Facts) => Promise<IdentityOfToken>;
};

/**
 * The cached rights that tokens with the same entity, login and policies share. `policies` is undefined if the identity adds
 * none.
 */
type Rights = {
  readonly policies: readonly string[] | undefined;
  readonly memberships: readonly Membership[];
  readonly acl: Acl;
};

const RIGHTS: DerivedKind<Rights> = {
  name: 'rights',
  bytesOf: ({ policies = [], memberships, acl }) =>
    textsBytes(policies) + dataBytes(memberships) + (acl.ownBytes ?? 0),
};

/**
 * Builds the caller of a valid token: its policies, those of its entity, and their compiled Acl. Policies are read in the token's
 * namespace, and the Acl takes paths in the namespace of `tx`. They grant nothing outside the token's namespace and its
 * descendants. The policies of the entity's groups in other namespaces are added (identity/request-groups.ts). `charge`
 * pays for loading the Acl, and for each of its evaluations.
 */
export async function callerOf(
  tx: ReadTx,
  memory: Memory,
  entry: TokenEntry,
  tokenText: string,
  env: Timing,
  charge?: Charge,
): Promise<Caller> {
  if (entry.entityId === '' && entry.parent !== '' && (await creatorEntityState(tx, entry)) === 'refused')
    throw permissionDenied();
  const { namespace, entityId, parent, mountPath, metadata } = entry;
  const alias = pluginAlias(entry);
  const internal = alias && { auth: { alias } };
  const identity = {
    facts: { namespace, entityId, parent, mountPath, metadata, internal },
    read: identityOfLogin,
  };
  return await callerWith(tx, memory, { token: entry, tokenText }, identity, env, charge);
}

/**
 * Returns the state of the entity that created a child token in another namespace. Such a child cannot inherit the entity, but
 * like any child it is refused while that entity is disabled or deleted.
 */
export async function creatorEntityState(
  tx: ReadTx,
  entry: TokenEntry,
): Promise<'none' | 'enabled' | 'refused'> {
  const { parent } = await loginToken(tx, entry);
  const creator = parent === '' ? undefined : await getFrozenJson<TokenEntry>(tx, tokenKey(parent));
  if (!creator?.entityId) return 'none';
  const entity = await entityOfToken(inNamespace(tx, creator.namespace), creator.entityId);
  return entity === undefined || entity.disabled ? 'refused' : 'enabled';
}

/** Like `callerOf`, with any source of the identity. A token without an entity does not use the source. */
export function callerWith<Facts>(
  tx: ReadTx,
  memory: Memory,
  holder: Pick<Caller, 'token' | 'tokenText'>,
  identity: IdentitySource<Facts>,
  env: Timing,
  charge?: Charge,
): Promise<Caller> {
  const pace = paceOf(env);
  return withoutExpired(env, (asOf) => callerAsOf(tx, memory, holder, identity, pace, asOf, charge));
}

/**
 * Calls `load` for an ACL with all its rules. If a rule has expired by now, it calls `load` again with the latest such time,
 * which leaves the expired rules out.
 */
export async function withoutExpired<Loaded extends { readonly acl: Acl }>(
  { clock }: Timing,
  load: (asOf: number | undefined) => Promise<Loaded>,
): Promise<Loaded> {
  const whole = await load(undefined);
  const asOf = whole.acl.expiries && lastExpiry(whole.acl, clock.now());
  return asOf === undefined ? whole : await load(asOf);
}

async function callerAsOf<Facts>(
  outer: ReadTx,
  memory: Memory,
  { token, tokenText }: Pick<Caller, 'token' | 'tokenText'>,
  { facts, read }: IdentitySource<Facts>,
  pace: Pace,
  asOf: number | undefined,
  charge: Charge | undefined,
): Promise<Caller> {
  const { namespace, policies: own, noIdentityPolicies } = token;
  if (token.entityId === '') {
    const acl = await aclWith(
      outer,
      memory,
      { namespace, policies: own, template: undefined },
      [],
      pace,
      asOf,
      charge,
    );
    return { token, tokenText, policies: own, acl: charge ? acl.chargedTo(charge) : acl };
  }
  const name = JSON.stringify([facts, namespace, own, noIdentityPolicies, asOf]);
  const rights = await derive(outer, RIGHTS, name, async (tx) => {
    const identity = await read(tx, facts);
    const inherited = noIdentityPolicies ? [] : identity.policies;
    const policies = inherited.length === 0 ? undefined : [...new Set([...own, ...inherited])];
    const memberships = noIdentityPolicies
      ? []
      : await applicableMemberships(tx, { ...identity, namespace }, pace);
    const all = { namespace, policies: policies ?? own, template: identity.template };
    return { policies, memberships, acl: await aclWith(tx, memory, all, memberships, pace, asOf, charge) };
  });
  const { policies = own, memberships } = rights;
  const acl = charge ? rights.acl.chargedTo(charge) : rights.acl;
  return { token, tokenText, policies, acl, ...(memberships.length > 0 && { memberships }) };
}

/**
 * Compiles a token's policies and those of its `memberships` into one Acl, for paths in the namespace of `tx`. Rules that have
 * expired by `asOf` are left out.
 */
export async function aclWith(
  tx: ReadTx,
  memory: Memory,
  own: Pick<NamespacedIdentity, 'namespace' | 'policies'> & {
    readonly template: TemplateIdentity | undefined;
  },
  memberships: readonly Membership[],
  pace: Pace,
  asOf: number | undefined,
  charge?: Charge,
): Promise<Acl> {
  const { namespace, policies, template } = own;
  const isInside = isWithin(tx.namespace, namespace);
  if (!isInside && memberships.length === 0) return emptyAcl();
  const ofGroups = template
    ? memberships.map((one) => ({
        namespace: one.namespace,
        names: one.policies,
        identity: templateIn(one.namespace, { namespace, template }, memberships),
      }))
    : [];
  if (isInside && memberships.every((one) => isWithin(one.namespace, namespace))) {
    const acl = await loadAcl(
      inNamespace(tx, namespace),
      memory,
      policies,
      template,
      pace,
      ofGroups,
      asOf,
      charge,
    );
    return aclBelow(acl, relativeTo(namespace, namespacePath(tx.namespace)));
  }
  // Some groups are in ancestor or sibling namespaces of the token, so all paths are relative to the root.
  const ofToken =
    isInside && template ? [{ namespace, names: policyNames(policies), identity: template }] : [];
  const acl = await loadAcl(
    inNamespace(tx, undefined),
    memory,
    [],
    template,
    pace,
    [...ofToken, ...ofGroups],
    asOf,
    charge,
  );
  return aclBelow(acl, namespacePath(tx.namespace));
}

/** Returns the caller's identity for the templates of an engine in the namespace of `tx`. Undefined without an entity. */
export async function templateOfCaller(
  tx: ReadTx,
  caller: Caller | undefined,
): Promise<TemplateIdentity | undefined> {
  if (!caller?.token.entityId) return undefined;
  const { template } = await identityOfLogin(tx, caller.token);
  return templateIn(tx.namespace, { namespace: caller.token.namespace, template }, caller.memberships ?? []);
}

/**
 * Returns an identity as `namespace` sees it. Groups of descendant namespaces are omitted, so a tenant cannot fill its parent's
 * templates.
 */
function templateIn(
  namespace: NamespacedIdentity['namespace'],
  { namespace: home, template }: Pick<NamespacedIdentity, 'namespace' | 'template'>,
  memberships: readonly Membership[],
): TemplateIdentity {
  const seen = [{ namespace: home, groups: template.groups }, ...applyingIn(namespace, memberships)];
  const groupsOf = (isHere: boolean) =>
    seen.filter((one) => sameNamespace(one.namespace, namespace) === isHere).flatMap(({ groups }) => groups);
  const foreign = groupsOf(false).map((group) => ({ ...group, isForeign: true as const }));
  return { entity: template.entity, groups: [...groupsOf(true), ...foreign] };
}

/** Loads the identity of a token that has an entity. Throws Refusal 403 if that is disabled or deleted. */
export async function identityOfLogin(tx: ReadTx, entry: Login): Promise<IdentityOfToken> {
  const identity = await identityOfToken(inNamespace(tx, entry.namespace), entry.entityId);
  const { template } = identity;
  const { entity } = template;
  if (entity.aliases.every(({ metadata }) => Object.keys(metadata).length === 0)) return identity;
  const login = await loginToken(tx, entry);
  const mount = (await findMountInCluster(tx, login.mountPath))?.mount;
  const own = entity.aliases.find(({ mountAccessor }) => mountAccessor === mount?.accessor);
  const aliases = entity.aliases.map((alias) => {
    // The login token no longer exists, as after revoke-orphan: any alias may hold another user's metadata.
    if (own === undefined) return { ...alias, metadata: {} };
    return alias === own ? { ...alias, metadata: loginMetadata(mount?.type ?? '', alias, login) } : alias;
  });
  return { ...identity, template: { ...template, entity: { ...entity, aliases } } };
}

/**
 * Returns the ancestor from which a token inherited its entity, or the token itself. A child's own metadata is whatever its
 * creator asked for.
 */
export async function loginToken<T extends Login>(tx: ReadTx, entry: T): Promise<T | TokenEntry> {
  let token: T | TokenEntry = entry;
  for (let depth = 0; token.parent !== '' && depth <= TOKEN_DEPTH_MAX; depth++) {
    const parent: TokenEntry | undefined = await getFrozenJson<TokenEntry>(tx, tokenKey(token.parent));
    if (parent?.entityId !== entry.entityId) break;
    token = parent;
  }
  return token;
}

/** The alias that a plugin returned for this login (docs/formats/plugins.md). A batch token has none. */
function pluginAlias({ internal }: Login) {
  return fieldOf(internal, 'auth', 'alias') as { readonly metadata?: StringMap | null } | null | undefined;
}

function loginMetadata(type: string, { metadata }: TemplateAlias, login: Login): StringMap {
  if (type === 'token' || Object.keys(metadata).length === 0) return metadata;
  if (type === EXTERNAL) {
    // A plugin may put unverified input into the token's metadata, which grants nothing in Vault.
    const alias = pluginAlias(login);
    return alias ? (alias.metadata ?? {}) : metadata;
  }
  // An LDAP token has only `username`. One entity may log in under several names.
  const { username: name = '' } = login.metadata;
  if (type === 'ldap') return { ...metadata, name, rawUsername: name };
  // Annotations belong to the service account, whoever logs in with it, and are not in the token.
  return type === 'kubernetes' ? metadata : login.metadata;
}
