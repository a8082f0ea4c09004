/** When mounts and namespaces were deleted. */
import { declare } from '../endpoint.ts';

export const sysRecoveryDeleted = declare({
  backend: 'sys',
  path: 'recovery/deleted',
  inNamespaces: true,
  synopsis: 'Lists recently disabled mounts and deleted namespaces.',
  description:
    'Lists the mounts and namespaces that were deleted in this namespace and its descendants, newest first, in "deleted". Each has its "path", "type", "time", and "existed_at", the time to recover it from. No snapshot needs to be loaded.',
  fields: {},
  operations: { read: { summary: 'List recent deletions.', access: 'token' } },
});
