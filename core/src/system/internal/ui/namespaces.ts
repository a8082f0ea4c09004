/** sys/internal/ui/namespaces: the descendants in which the caller has any right. */
import { sysInternalUiNamespaces } from '@holdfast/api/endpoints/sys-internal';
import { relativeTo } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { permissionDenied } from '../../../base/refusal.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';
import type { Response } from '../../../logical/request.ts';
import { holdsNamespace } from '../../../mounts/builtin.ts';
import { eachDescendant, type NamespaceEntry } from '../../../namespaces/registry.ts';

async function read({ tx, env, caller }: SystemContext<typeof sysInternalUiNamespaces>): Promise<Response> {
  if (caller === undefined) throw permissionDenied();
  const pace = paceOf(env);
  const keys: string[] = [];
  const pathOf = ({ path }: NamespaceEntry) => relativeTo(tx.namespace, path);
  const isShown = (entry: NamespaceEntry) => !entry.isDeleting && caller.acl.reaches(pathOf(entry));
  for await (const namespace of eachDescendant(tx, tx.namespace, isShown)) {
    if (await holdsNamespace(tx, namespace)) keys.push(pathOf(namespace));
    await pace();
  }
  return { data: { keys } };
}

export const internalUiNamespacesRoute = systemRoute(sysInternalUiNamespaces, { read });
