/** sys/internal/ui/resultant-acl: what all policies of the caller grant together. */
import { sysInternalUiResultantAcl } from '@holdfast/api/endpoints/sys-internal';
import { permissionDenied } from '../../../../base/refusal.ts';
import { callerOf } from '../../../../model/logical/caller.ts';
import { chrootField, type Response } from '../../../../model/logical/request.ts';
import { aclBelow } from '../../../../model/policy/acl-below.ts';
import { inNamespace } from '../../../../storage/barrier/namespace-view.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';
import { descendantNamed, namespaceAt } from '../../namespaces/given.ts';

async function read({
  core,
  tx,
  caller,
  fields,
  request,
}: SystemContext<typeof sysInternalUiResultantAcl>): Promise<Response> {
  if (caller === undefined) throw permissionDenied();
  const given = descendantNamed(fields.namespace);
  // Groups of a descendant add policies that count only there.
  const below = given === '' || caller.token.entityId === '' ? undefined : await namespaceAt(tx, given);
  const descendantCaller =
    below &&
    (await callerOf(inNamespace(tx, below), core.memory, caller.token, '', core.env, request.charge));
  const { root, exact_paths, glob_paths } = (
    descendantCaller?.acl ?? aclBelow(caller.acl, given)
  ).resultant();
  return { data: { root, ...(!root && { exact_paths, glob_paths }), ...chrootField(request) } };
}

export const internalUiResultantAclRoute = systemRoute(sysInternalUiResultantAcl, { read });
