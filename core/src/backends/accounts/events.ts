/** The events of AWS and LDAP accounts. Auth methods share the code that rotates them, but declare no events and so send none. */

import type { ExternalContext } from '../../model/logical/external-call.ts';
import { eventFamily, type MountEvent } from '../../model/logical/mount-events.ts';

export const AWS_EVENTS = eventFamily('aws', {
  'static-role-create': ['static-roles/*'],
  'static-role-update': ['static-roles/*'],
  'static-role-delete': ['static-roles/*', 'static-creds/*'],
  rotate: ['static-roles/*', 'static-creds/*'],
  'rotate-fail': ['static-roles/*'],
  'rotate-root': ['config/rotate-root'],
  'rotate-root-fail': ['config/rotate-root'],
});

/** Vault's LDAP engine spells `root-rotate` unlike its database engine. */
export const LDAP_EVENTS = eventFamily('ldap', {
  'static-role-create': ['static-role/*'],
  'static-role-update': ['static-role/*'],
  'static-role-delete': ['static-role/*', 'static-cred/*'],
  rotate: ['rotate-role/*', 'static-cred/*'],
  'rotate-fail': ['rotate-role/*'],
  'root-rotate': ['rotate-root'],
  'root-rotate-fail': ['rotate-root'],
  'check-in': ['library/*/check-in', 'library/*/status'],
});

/** Returns a `catch` handler that sends the events for a failure and rethrows it. */
export function reporting(
  { instance }: ExternalContext,
  ...events: readonly MountEvent[]
): (error: unknown) => never {
  return (error) => {
    for (const event of events) instance.notify(event);
    throw error;
  };
}
