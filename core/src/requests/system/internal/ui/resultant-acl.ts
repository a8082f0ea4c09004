/** sys/internal/ui/resultant-acl: what all policies of the caller grant together. */
import { sysInternalUiResultantAcl } from '@holdfast/api/endpoints/sys-internal';
import { permissionDenied } from '../../../../base/refusal.ts';
import { chrootField, type Response } from '../../../../model/logical/request.ts';
import { aclBelow } from '../../../../model/policy/acl-below.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';
import { descendantNamed } from '../../namespaces/given.ts';

async function read({
  caller,
  fields,
  request,
}: SystemContext<typeof sysInternalUiResultantAcl>): Promise<Response> {
  if (caller === undefined) throw permissionDenied();
  const { root, exact_paths, glob_paths } = aclBelow(
    caller.acl,
    descendantNamed(fields.namespace),
  ).resultant();
  return { data: { root, ...(!root && { exact_paths, glob_paths }), ...chrootField(request) } };
}

export const internalUiResultantAclRoute = systemRoute(sysInternalUiResultantAcl, { read });
