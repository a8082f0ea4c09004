/** An event as Vault sends it: the protobuf message `EventReceived`, or the same in a CloudEvents 1.0 envelope. */
import type { Event, Subscription } from '@holdfast/core/model/events/event';
import { encode } from '../../libraries/protobuf.ts';

/** `google.protobuf.Struct`, with strings as its only values. */
const VALUE = { string_value: [3, 'string'] } as const;
const ENTRY = { key: [1, 'string'], value: [2, () => VALUE] } as const;
const STRUCT = { fields: [1, () => ENTRY, 'repeated'] } as const;

/** The numbers are those of Vault's sdk/logical/event.proto. */
const EVENT_DATA = { id: [1, 'string'], metadata: [2, () => STRUCT] } as const;
const PLUGIN_INFO = {
  mount_class: [1, 'string'],
  mount_accessor: [2, 'string'],
  mount_path: [3, 'string'],
  plugin: [4, 'string'],
  version: [6, 'string'],
} as const;
const EVENT_RECEIVED = {
  event: [1, () => EVENT_DATA],
  namespace: [2, 'string'],
  event_type: [3, 'string'],
  plugin_info: [4, () => PLUGIN_INFO],
} as const;

export function encodeEvent(event: Event, encoding: Subscription['encoding']): Buffer {
  const keys = Object.keys(event.metadata).sort();
  if (encoding === 'protobuf') {
    const fields = keys.map((key) => ({ key, value: { string_value: event.metadata[key] } }));
    return encode(EVENT_RECEIVED, received(event, { fields }));
  }
  const metadata: Record<string, string | undefined> = {};
  for (const key of keys) metadata[key] = event.metadata[key];
  const envelope = {
    id: event.id,
    source: event.source,
    specversion: '1.0',
    type: '*',
    data: received(event, metadata),
    // Vault's spelling.
    datacontentype: 'application/cloudevents',
    time: new Date(event.time).toISOString(),
  };
  // Vault's command line prints messages as they come, and adds no line end.
  return Buffer.from(`${JSON.stringify(envelope)}\n`);
}

/** Both encodings omit empty fields. */
function received<Metadata>({ id, namespace, type, plugin }: Event, metadata: Metadata) {
  return {
    event: { id, metadata },
    namespace: namespace || undefined,
    event_type: type,
    plugin_info: plugin && {
      mount_class: plugin.mountClass,
      mount_accessor: plugin.mountAccessor,
      mount_path: plugin.mountPath,
      plugin: plugin.plugin,
      version: plugin.version || undefined,
    },
  };
}
