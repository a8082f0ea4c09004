/** The events that the LDAP secrets engine publishes. They are derived from committed writes to its storage entries. */
import type { EventSource } from '../../../model/logical/mount-events.ts';
import { LDAP_EVENTS } from '../../accounts/events.ts';
import { isRotation } from '../../accounts/password.ts';
import type { Account } from './library/accounts.ts';

const { types, event } = LDAP_EVENTS;
const ENTRY = /^(static-role|library-account|password\/root|password\/static)\/(.+)$/s;

export const ldapEvents: EventSource = {
  types,
  eventsOf(write) {
    const [, kind, name = ''] = ENTRY.exec(write.key) ?? [];
    if (kind === 'static-role') return [event(`static-role-${write.change}`, name)];
    if (kind === undefined || write.change === 'delete') return [];
    if (kind === 'library-account') {
      const account = write.document<Account>();
      const set = name.slice(0, name.lastIndexOf('/'));
      const details = { name: set, service_account_name: account.name };
      return account.kind === 'ready' ? [event('check-in', set, details)] : [];
    }
    if (!isRotation(write.document())) return [];
    return [kind === 'password/root' ? event('root-rotate') : event('rotate', name)];
  },
  secretsOf: () => ({
    folder: 'static-cred/',
    areas: ['password/static/'],
    eventOf: async (name) => event('rotate', name),
  }),
};
