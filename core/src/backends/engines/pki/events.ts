/**
 * The events of a PKI mount: one for each revocation, and one for each write of the catalog of issuers and keys, which every step
 * of a CA rotation changes.
 */
import { type EventSource, eventFamily } from '../../../model/logical/mount-events.ts';
import { CATALOG } from './catalog.ts';
import { withColons } from './encoding.ts';
import { REVOKED_PREFIX } from './stored.ts';

const { types, event } = eventFamily('pki', {
  revoke: ['revoke', 'cert/*'],
  'issuers-write': ['issuers', 'issuers'],
});

export const pkiEvents: EventSource = {
  types,
  eventsOf({ key, change }) {
    if (key === CATALOG) return [event('issuers-write')];
    if (change !== 'create' || !key.startsWith(REVOKED_PREFIX)) return [];
    const serial = withColons(key.slice(REVOKED_PREFIX.length));
    return [event('revoke', serial, { serial_number: serial })];
  },
};
