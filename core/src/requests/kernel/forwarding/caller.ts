/**
 * Passes a caller's identity from a performance secondary to its primary, which cannot look the token up.
 *
 * The secondary sends the token's own policy names and its entity ID. The primary reads the policies, the entity and its groups
 * from its own data. So a caller gains no rights by being forwarded, and rights that were removed on the primary are lost
 * immediately.
 */

import type { Charge } from '../../../base/charge.ts';
import { invalidToken } from '../../../base/refusal.ts';
import { type IdentityOfToken, identityOfToken } from '../../../model/identity/entity.ts';
import { callerWith, identityOfLogin } from '../../../model/logical/caller.ts';
import type { Caller } from '../../../model/logical/context.ts';
import type { ForwardedCaller } from '../../../model/logical/forwarded.ts';
import { findMountInCluster, mountByAccessor } from '../../../model/mounts/table.ts';
import { liveChain } from '../../../model/namespaces/registry.ts';
import { getPolicy } from '../../../model/policy/policies.ts';
import type { TemplateAlias } from '../../../model/policy/template.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { Core } from '../core.ts';

/** On the secondary: describes the caller for the primary. */
export async function describeCaller(tx: ReadTx, caller: Caller): Promise<ForwardedCaller> {
  const { type, policies, entityId, noIdentityPolicies, creationTime, expireTime, mountPath, namespace } =
    caller.token;
  // The display name of a login holds the name of its alias.
  const isLocalLogin = (await findMountInCluster(tx, mountPath))?.mount.local === true;
  const displayName = isLocalLogin ? '' : caller.token.displayName;
  const aliases = entityId === '' ? [] : await aliasesToSend(inNamespace(tx, namespace), caller);
  return {
    type,
    policies,
    entityId,
    noIdentityPolicies,
    displayName,
    aliases,
    creationTime,
    expireTime,
    namespace,
  };
}

/** On the primary: rebuilds the caller. Throws Refusal 403 if the entity is disabled or deleted. */
export async function callerFrom(
  tx: ReadTx,
  core: Core,
  forwarded: ForwardedCaller,
  charge?: Charge,
): Promise<Caller> {
  const { type, policies, entityId, noIdentityPolicies, displayName, creationTime, expireTime, namespace } =
    forwarded;
  if (!(await liveChain(tx, namespace))) throw invalidToken();
  const token: TokenEntry = {
    ...NO_TOKEN,
    ...{ type, policies, entityId, noIdentityPolicies, displayName, creationTime, expireTime, namespace },
  };
  const identity = { facts: { namespace, entityId, aliases: forwarded.aliases }, read: identityFrom };
  return callerWith(tx, core.memory, { token, tokenText: '' }, identity, core.env, charge);
}

const NO_TOKEN = {
  id: '',
  accessor: '',
  parent: '',
  path: '',
  metadata: {},
  creationTtlMs: 0,
  explicitMaxTtlMs: 0,
  periodMs: 0,
  renewable: false,
  numUses: 0,
  role: '',
  boundCidrs: [],
  mountPath: '',
  lastRenewalTime: undefined,
} as const;

/** Returns the aliases to send to the primary. A local alias leaves its cluster only for a policy that has it in a template. */
async function aliasesToSend(
  tx: ReadTx,
  { token, policies, memberships = [] }: Caller,
): Promise<readonly TemplateAlias[]> {
  const isInPolicy = async (accessor: string) => {
    for (const set of [{ namespace: token.namespace, policies }, ...memberships]) {
      for (const name of set.policies)
        if ((await getPolicy(inNamespace(tx, set.namespace), name))?.text.includes(accessor)) return true;
    }
    return false;
  };
  const sent: TemplateAlias[] = [];
  for (const alias of (await identityOfLogin(tx, token)).template.entity.aliases) {
    const isLocal = (await mountByAccessor(tx, alias.mountAccessor))?.local === true;
    if (!isLocal || (await isInPolicy(alias.mountAccessor))) sent.push(alias);
  }
  return sent;
}

/**
 * Builds the caller's identity on the primary. Shared aliases are the primary's, with the metadata of the token's login. Local
 * ones are the secondary's.
 */
async function identityFrom(
  anywhere: ReadTx,
  { namespace, entityId, aliases: sent }: Pick<ForwardedCaller, 'namespace' | 'entityId' | 'aliases'>,
): Promise<IdentityOfToken> {
  const tx = inNamespace(anywhere, namespace);
  const identity = await identityOfToken(tx, entityId);
  const { template } = identity;
  const aliases: TemplateAlias[] = [];
  for (const alias of template.entity.aliases) {
    if ((await mountByAccessor(tx, alias.mountAccessor))?.local) continue;
    aliases.push({ ...alias, metadata: sent.find(({ id }) => id === alias.id)?.metadata ?? {} });
  }
  for (const alias of sent) {
    if ((await mountByAccessor(tx, alias.mountAccessor)) === undefined) aliases.push(alias);
  }
  return { ...identity, template: { ...template, entity: { ...template.entity, aliases } } };
}
