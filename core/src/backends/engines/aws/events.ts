/** The events that the AWS secrets engine publishes. They are derived from committed writes to its storage entries. */
import type { EventSource } from '../../../model/logical/mount-events.ts';
import { ROOT_KEY, type RootKey } from '../../accounts/aws-root-key.ts';
import { AWS_EVENTS } from '../../accounts/events.ts';
import { STATIC_KEYS, STATIC_ROLES } from './static-role.ts';

const { types, event } = AWS_EVENTS;

export const awsEvents: EventSource = {
  types,
  eventsOf(write) {
    const { key, change } = write;
    if (key.startsWith(STATIC_ROLES)) return [event(`static-role-${change}`, key.slice(STATIC_ROLES.length))];
    if (change === 'delete') return [];
    if (key.startsWith(STATIC_KEYS)) return [event('rotate', key.slice(STATIC_KEYS.length))];
    // Among a rotation's writes, only the one that stores the new key has the previous one.
    return key === ROOT_KEY && write.document<RootKey>().previous ? [event('rotate-root')] : [];
  },
  secretsOf: () => ({
    folder: 'static-creds/',
    areas: [STATIC_KEYS],
    eventOf: async (name) => event('rotate', name),
  }),
};
