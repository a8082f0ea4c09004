/**
 * The events of an SSH mount. One storage entry holds all CAs and names the default, so one event type covers every step of a CA
 * rotation.
 */
import { type EventSource, eventFamily } from '../../../model/logical/mount-events.ts';
import { KEY } from './issuer.ts';

const { types, event } = eventFamily('ssh', { 'issuers-write': ['config/ca', 'config/ca'] });

export const sshEvents: EventSource = {
  types,
  eventsOf: ({ key }) => (key === KEY ? [event('issuers-write')] : []),
};
