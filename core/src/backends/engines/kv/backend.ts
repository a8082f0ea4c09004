/** Key-value secrets, in both versions. */
import type { Backend, SecretLocation } from '../../../model/logical/backend.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { ALL_PATHS, type Serving, served } from '../../../model/logical/serving.ts';
import { type MountEntry, mountRequestPath } from '../../../model/mounts/mount.ts';
import { kvV1Routes } from '../kv-v1/routes.ts';
import { V1_PREFIX } from '../kv-v1/secret.ts';
import { kvV2Routes } from '../kv-v2/backend.ts';
import { METADATA } from '../kv-v2/secrets.ts';
import { kvEvents } from './events.ts';
import { kvPutBack } from './put-back.ts';
import { kvRecovery } from './recovery.ts';

const SERVING: Serving = { inSnapshots: ALL_PATHS, onWorkers: ALL_PATHS, usesNoThreads: true };

const kvKeys: KeyTable = keyTable([
  { keys: 'config', class: 'setting', path: 'config' },
  { keys: V1_PREFIX, class: 'data', putBack: [kvPutBack] },
  { keys: METADATA, class: 'data', putBack: [kvPutBack] },
  { keys: 'versions/', class: 'data', putBack: [kvPutBack] },
]);

export const kvBackend: Backend = {
  name: 'kv',
  kind: 'secret',
  version: 'v0.20.0+builtin',
  keys: kvKeys,
  routes: served(SERVING, [...kvV1Routes, ...kvV2Routes]),
  apiPathOf: secretOfKey,
  events: kvEvents,
  recovery: kvRecovery,
};

/** Maps a storage key to its secret, for both versions: what was written before a mount had versions stays under `v1/`. */
function secretOfKey(mount: MountEntry, key: string): SecretLocation | undefined {
  const versioned = mount.options?.['version'] === '2';
  const [, kind, below] = /^(v1|versions|metadata)\/(.+)$/s.exec(key) ?? [];
  if (kind === undefined || below === undefined) return undefined;
  if (kind === 'metadata') return { path: `${mountRequestPath(mount)}metadata/${below}`, version: null };
  if (kind === 'v1')
    return { path: `${mountRequestPath(mount)}${versioned ? 'data/' : ''}${below}`, version: null };
  const [, path, version] = /^(.+)\/(\d+)$/s.exec(below) ?? [];
  return path === undefined
    ? undefined
    : { path: `${mountRequestPath(mount)}data/${path}`, version: Number(version) };
}
