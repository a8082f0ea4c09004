/** sys/internal/ui/namespaces: the descendants in which the caller has any right. */

import { sysInternalUiNamespaces } from '@holdfast/api/endpoints/sys-internal';
import { isWithin, namespacePath, relativeTo } from '../../../../base/namespace.ts';
import { paceOf } from '../../../../base/pace.ts';
import { permissionDenied } from '../../../../base/refusal.ts';
import { applyingIn } from '../../../../model/identity/foreign-groups.ts';
import { surveyMemberships } from '../../../../model/identity/group-survey.ts';
import { aclWith, identityOfLogin, withoutExpired } from '../../../../model/logical/caller.ts';
import type { Caller } from '../../../../model/logical/context.ts';
import type { Response } from '../../../../model/logical/request.ts';
import { holdsNamespace } from '../../../../model/mounts/builtin.ts';
import { eachDescendant, type NamespaceEntry } from '../../../../model/namespaces/registry.ts';
import type { Acl } from '../../../../model/policy/acl.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';

type Call = SystemContext<typeof sysInternalUiNamespaces>;

async function read(call: Call): Promise<Response> {
  const { tx, env, caller } = call;
  if (caller === undefined) throw permissionDenied();
  const pace = paceOf(env);
  const { byPath, reached } = await aclsOfGroups(call, caller);
  const keys: string[] = [];
  const pathOf = ({ path }: NamespaceEntry) => relativeTo(tx.namespace, path);
  // Parents come first, and pass their Acl down.
  const isShown = (entry: NamespaceEntry) => {
    const path = pathOf(entry);
    const acl = byPath.get(path) ?? byPath.get(parentOf(path));
    if (acl !== undefined) byPath.set(path, acl);
    return !entry.isDeleting && (reached.has(path) || (acl ?? caller.acl).reaches(path));
  };
  for await (const namespace of eachDescendant(tx, tx.namespace, isShown)) {
    if (await holdsNamespace(tx, namespace)) keys.push(pathOf(namespace));
    await pace();
  }
  return { data: { keys } };
}

/** The caller's Acl in each descendant where it has groups, and the namespaces on the way to those that grant anything. */
async function aclsOfGroups({ tx, env, core, request: { charge } }: Call, { token, policies }: Caller) {
  const [byPath, reached] = [new Map<string, Acl>(), new Set<string>()];
  if (token.entityId === '' || token.noIdentityPolicies) return { byPath, reached };
  const pace = paceOf(env);
  const identity = { ...(await identityOfLogin(tx, token)), namespace: token.namespace, policies };
  const { memberships } = await surveyMemberships(tx, identity, pace);
  for (const { namespace } of memberships) {
    if (!isWithin(namespace, tx.namespace)) continue;
    const path = relativeTo(tx.namespace, namespacePath(namespace));
    const applicable = applyingIn(namespace, memberships);
    await pace();
    const loaded = await withoutExpired(env, async (asOf) => ({
      acl: await aclWith(tx, core.memory, identity, applicable, pace, asOf, charge),
    }));
    const acl = charge ? loaded.acl.chargedTo(charge) : loaded.acl;
    byPath.set(path, acl);
    if (acl.reaches(path)) for (let at = path; at !== ''; at = parentOf(at)) reached.add(at);
  }
  return { byPath, reached };
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/', path.length - 2) + 1);
}

export const internalUiNamespacesRoute = systemRoute(sysInternalUiNamespaces, { read });
