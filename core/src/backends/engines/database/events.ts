/**
 * The events that the database secrets engine publishes. Those about connections, roles and passwords are derived from committed
 * writes to their storage entries.
 */

import type { ExternalContext } from '../../../model/logical/external-call.ts';
import {
  type CommittedWrite,
  type EventSource,
  eventFamily,
  type MountEvent,
} from '../../../model/logical/mount-events.ts';
import { reporting } from '../../accounts/events.ts';
import { isRotation } from '../../accounts/password.ts';

const FAMILY = eventFamily('database', {
  'config-write': ['config/*'],
  'config-delete': ['config/*'],
  'role-create': ['roles/*'],
  'role-update': ['roles/*'],
  'role-delete': ['roles/*'],
  'static-role-create': ['static-roles/*'],
  'static-role-update': ['static-roles/*'],
  'static-role-delete': ['static-roles/*'],
  'creds-create': ['creds/*'],
  'creds-create-fail': ['creds/*'],
  'static-creds-create': ['static-creds/*', 'static-creds/*'],
  'static-creds-create-fail': ['static-creds/*'],
  rotate: ['rotate-role/*', 'static-creds/*'],
  'rotate-fail': ['rotate-role/*'],
  'rotate-root': ['rotate-root/*'],
  'rotate-root-fail': ['rotate-root/*'],
  reset: ['reset/*'],
  reload: ['reload/*'],
  'reload-connection': ['reload/*'],
  'reload-connection-fail': ['reload/*'],
});

const ENTRY = /^(config|role|static-role|password\/root|password\/static)\/(.+)$/s;

export const databaseEvents: EventSource = {
  types: FAMILY.types,
  eventsOf,
  secretsOf: () => ({
    folder: 'static-creds/',
    areas: ['password/static/'],
    eventOf: async (name) => databaseEvent('rotate', name),
  }),
};

export const databaseEvent = FAMILY.event;

/** Returns a `catch` handler that reports a failed rotation of `owner`'s password, and rethrows. */
export function rotationFailed(external: ExternalContext, owner: string): (error: unknown) => never {
  const name = owner.slice(owner.indexOf('/') + 1);
  return owner.startsWith('root/')
    ? reporting(external, databaseEvent('rotate-root-fail', name))
    : reporting(
        external,
        databaseEvent('rotate-fail', name),
        databaseEvent('static-creds-create-fail', name),
      );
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
