/** The events of the engine. Those of connections, roles and passwords are derived from their entries. */
import type { CommittedWrite, EventSource, MountEvent } from '../../../model/logical/mount-events.ts';
import type { World } from '../../../model/logical/reach.ts';
import { isRotation } from '../../accounts/password.ts';

/** By operation: what stands before the name in `path`. */
const PATHS = {
  'config-write': 'config/',
  'config-delete': 'config/',
  'role-create': 'roles/',
  'role-update': 'roles/',
  'role-delete': 'roles/',
  'static-role-create': 'static-roles/',
  'static-role-update': 'static-roles/',
  'static-role-delete': 'static-roles/',
  'creds-create': 'creds/',
  'creds-create-fail': 'creds/',
  'static-creds-create': 'static-creds/',
  'static-creds-create-fail': 'static-creds/',
  rotate: 'rotate-role/',
  'rotate-fail': 'rotate-role/',
  'rotate-root': 'rotate-root/',
  'rotate-root-fail': 'rotate-root/',
  reset: 'reset/',
  reload: 'reload/',
  'reload-connection': 'reload/',
  'reload-connection-fail': 'reload/',
} as const;

const ENTRY = /^(config|role|static-role|password\/root|password\/static)\/(.+)$/s;

export const databaseEvents: EventSource = {
  types: Object.keys(PATHS).map((operation) => `database/${operation}`),
  eventsOf,
};

export function databaseEvent(
  operation: keyof typeof PATHS,
  name: string,
  details: Readonly<Record<string, string>> = { name },
): MountEvent {
  return {
    type: `database/${operation}`,
    path: PATHS[operation] + name,
    ...((operation === 'rotate' || operation === 'static-creds-create') && {
      dataPath: `static-creds/${name}`,
    }),
    modified: operation !== 'reset' && !operation.endsWith('-fail'),
    details,
  };
}

/** For `catch`: reports that the password of `owner` could not be rotated, and throws again. */
export function rotationFailed({ instance }: World, owner: string): (error: unknown) => never {
  return (error) => {
    const operations = owner.startsWith('root/')
      ? (['rotate-root-fail'] as const)
      : (['rotate-fail', 'static-creds-create-fail'] as const);
    for (const operation of operations)
      instance.notify(databaseEvent(operation, owner.slice(owner.indexOf('/') + 1)));
    throw error;
  };
}

function eventsOf(write: CommittedWrite): readonly MountEvent[] {
  const { key, change } = write;
  const [, kind, name = ''] = ENTRY.exec(key) ?? [];
  if (kind === 'config') return [databaseEvent(change === 'delete' ? 'config-delete' : 'config-write', name)];
  if (kind === 'role' || kind === 'static-role') return [databaseEvent(`${kind}-${change}`, name)];
  if (kind === undefined || change === 'delete' || !isRotation(write.document())) return [];
  return kind === 'password/root'
    ? [databaseEvent('rotate-root', name)]
    : [databaseEvent('rotate', name), databaseEvent('static-creds-create', name)];
}
