/** Key-value secrets, in both versions. */

import type { Backend, SecretLocation } from '../../../model/logical/backend.ts';
import { ALL_PATHS, type Serving, served } from '../../../model/logical/serving.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { mountRequestPath } from '../../../model/mounts/mount.ts';
import { kvV1Routes } from '../kv-v1/routes.ts';
import { kvV2Routes } from '../kv-v2/routes.ts';
import { kvEvents } from './events.ts';
import { kvRecovery } from './recovery.ts';
import { kvKeys } from './storage-keys.ts';

const SERVING: Serving = { inSnapshots: ALL_PATHS, onWorkers: ALL_PATHS, usesNoThreads: true };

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
