/** sys/events: event notifications. */
import { declareSys } from '../endpoint.ts';

export const sysEventsSubscribe = declareSys({
  path: 'events/subscribe/{type...}',
  inNamespaces: true,
  synopsis: 'Streams event notifications over a WebSocket.',
  description: `An event is sent only if the token has list, subscribe and a matching subscribe_event_types on its
path or data_path. Lease events, and policies with Vault's semantics, need no list.
Events are not replayed, so read cached secrets again after each reconnect. The header
X-Holdfast-Catch-Up (latest or versions) requests an event for each KV secret, static role and recently ended lease.`,
  fields: {
    type: {
      type: 'string',
      in: 'path',
      description: 'Event type, such as kv-v2/data-write. Each * matches any text.',
    },
    json: {
      type: 'bool',
      in: 'query',
      default: false,
      description: 'Send CloudEvents JSON instead of protobuf.',
    },
    filter: {
      type: 'string',
      in: 'query',
      default: '',
      description:
        'Boolean expression over event_type, operation, source_plugin_mount, data_path and namespace.',
    },
    namespaces: {
      type: 'list',
      in: 'query',
      onlyAdds: true,
      description: "Child namespaces to include, relative to the request's. Each * matches any text.",
    },
  },
  operations: { read: { summary: 'Subscribe to events.', access: 'token', stream: 'events' } },
});
