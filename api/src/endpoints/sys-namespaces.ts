/** Namespaces: isolated sets of mounts, policies, tokens and identities in one cluster. */

import { declareSys, type Field } from '../endpoint.ts';
import { SCAN } from './paging.ts';

const WRITE = { access: 'token', onPerformanceSecondary: 'forward' } as const;

const DESCENDANT = {
  type: 'string',
  in: 'path',
  compared: 'mount',
  description: 'A descendant of the namespace of the request. Empty means that namespace itself.',
} as const satisfies Field;

export const sysNamespaces = declareSys({
  path: 'namespaces',
  inNamespaces: true,
  synopsis: 'Lists the child namespaces.',
  description: 'Lists the namespaces directly below that of the request. SCAN lists all descendants.',
  fields: SCAN,
  operations: { list: { summary: 'List the child namespaces.', access: 'token' } },
});

export const sysNamespace = declareSys({
  path: 'namespaces/{path...}',
  inNamespaces: true,
  synopsis: 'Shows, creates, changes and deletes a child namespace.',
  description: `A namespace has its own mounts, policies, tokens, leases and identities. Requests name it with the header
X-Vault-Namespace, or at the start of their path. Deleting one revokes its tokens and leases and deletes all its data.`,
  fields: {
    path: {
      type: 'string',
      in: 'path',
      compared: 'mount',
      locatesMount: true,
      description: 'Name of the namespace.',
    },
    custom_metadata: { type: 'map', description: 'Strings that describe the namespace, such as its owner.' },
  },
  operations: {
    read: { summary: 'Show a namespace.', access: 'token', onStandbyNode: 'serve' },
    update: { summary: 'Create a namespace, or replace its custom metadata.', ...WRITE },
    patch: { summary: 'Change the custom metadata of a namespace.', ...WRITE },
    delete: { summary: 'Delete a namespace that has no children.', status: 204, ...WRITE },
  },
});

export const sysNamespaceLock = declareSys({
  path: 'namespaces/api-lock/lock/{path...}',
  inNamespaces: true,
  synopsis: 'Locks the API of a namespace.',
  description: `Requests to the namespace and its descendants are refused with status 503 until it is unlocked. Leases
still expire. The response has the unlock key.`,
  fields: { path: DESCENDANT },
  operations: { update: { summary: 'Lock a namespace.', ...WRITE } },
});

export const sysNamespaceUnlock = declareSys({
  path: 'namespaces/api-lock/unlock/{path...}',
  inNamespaces: true,
  synopsis: 'Unlocks the API of a namespace.',
  description: 'A descendant that was locked separately stays locked.',
  fields: {
    path: DESCENDANT,
    unlock_key: {
      type: 'string',
      default: '',
      pasted: true,
      sensitive: true,
      description: 'The key that the lock returned. A root token needs none.',
    },
  },
  operations: { update: { summary: 'Unlock a namespace.', status: 204, ...WRITE } },
});
