/** An event of a secrets engine, as subscribers get it. */
import type { Entropy } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { namespacePath } from '../../../base/namespace.ts';
import type { Event } from '../../../model/events/event.ts';
import type { MountEvent } from '../../../model/logical/mount-events.ts';
import { type MountEntry, pathInNamespace, publicType } from '../../../model/mounts/mount.ts';

/** `index` is a value of `X-Vault-Index` with which a read sees the change. */
export type EventOrigin = Pick<Event, 'source' | 'time'> & { readonly index: string | undefined };

export function engineEvent(
  entropy: Entropy,
  mount: MountEntry,
  given: MountEvent,
  { source, time, index }: EventOrigin,
): Event {
  const { type, path, dataPath, modified, details } = given;
  const mountPath = pathInNamespace(mount);
  const metadata: Record<string, string> = {
    modified: String(modified),
    operation: type.slice(type.lastIndexOf('/') + 1),
    path: mountPath + path,
    ...details,
  };
  if (dataPath !== undefined) metadata['data_path'] = mountPath + dataPath;
  if (modified && index !== undefined) metadata['vault_index'] = index;
  return {
    id: uuid(entropy),
    source,
    time,
    type,
    namespace: namespacePath(mount.namespace),
    metadata,
    plugin: {
      mountClass: mount.table === 'auth' ? 'auth' : 'secret',
      mountAccessor: mount.accessor,
      mountPath,
      plugin: publicType(mount),
      version: mount.options?.['version'] ?? '',
    },
  };
}
