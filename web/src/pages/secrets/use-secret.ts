/** A secret and what is known of its versions. */
import { kvV1Secret } from '@holdfast/api/endpoints/kv-v1';
import { kvV2Data, kvV2Metadata } from '@holdfast/api/endpoints/kv-v2';
import { objectOf } from '@holdfast/api/values';
import { useMemo } from 'react';
import type { ApiResponse, Json } from '../../api/call.ts';
import { exactData } from '../../api/exact-json.ts';
import { hasStatus } from '../../api/server-error.ts';
import { useRead } from '../../api/use-read.ts';
import { type History, parseHistory } from './history.ts';
import type { Mount } from './mounts.ts';
import type { May } from './use-rights.ts';

export type Secret = {
  /** Undefined while it is read, and when there is none (deleted, destroyed, never there). */
  readonly document: Json | undefined;
  /** The version shown; undefined for KV version 1, and when it is not known. */
  readonly version: number | undefined;
  readonly created: string | undefined;
  /** Undefined while it is read, for KV version 1, and when the token may not see it. */
  readonly history: History | undefined;
  /** The current version, whichever is shown. Its number is 0 when the secret was never written. */
  readonly current: { readonly number: number | undefined; readonly document: Json | undefined };
  readonly custom: History['custom'];
  readonly loading: boolean;
  /** Why there is no document, unless nothing is there. */
  readonly error: unknown;
  readonly missing: boolean;
  /** The token may not read it. */
  readonly denied: boolean;
  readonly again: () => void;
};

/** Reads a secret and its history. `version` is 0 for the current one. */
export function useSecret(mount: Mount, path: string, version: number, may: May): Secret {
  const isV2 = mount.version === 2;
  const isPinned = isV2 && version > 0;
  const data = useRead(
    isV2 ? kvV2Data : kvV1Secret,
    { path, ...(isPinned && { version }) },
    { mount: mount.path },
  );
  const metadata = useRead(kvV2Metadata, { path }, { mount: mount.path, when: may('metadata', 'read') });
  // The current version is read too if the history cannot be read, or if the token can only patch, because a patch applies to
  // that version.
  const needsLatest = !may('metadata', 'read') || (may('data', 'patch') && !may('data', 'update'));
  const latest = useRead(kvV2Data, { path }, { mount: mount.path, when: isPinned && needsLatest });
  const answer = data.error === undefined ? data.answer : undefined;
  const shown = useMemo(() => versionIn(answer, isV2), [answer, isV2]);
  const current = useMemo(
    () => (isPinned ? versionIn(latest.answer, true) : shown),
    [isPinned, latest.answer, shown],
  );
  const history = metadata.answer && parseHistory(metadata.answer.data);
  return {
    ...shown,
    history,
    // A write replaces the version that was read. The history is a separate response, which may show a newer one.
    current: {
      number: current.version ?? (hasStatus(metadata.error, 404) ? 0 : history?.current),
      document: current.document,
    },
    custom: history?.custom ?? shown.custom,
    loading: data.loading || metadata.loading || latest.loading,
    error: hasStatus(data.error, 404) ? undefined : data.error,
    missing: hasStatus(data.error, 404),
    denied: hasStatus(data.error, 403),
    again: () => {
      data.again();
      metadata.again();
      latest.again();
    },
  };
}

/** Extracts the version and its data from the response to a read of a secret. */
export function versionIn(
  answer: ApiResponse | undefined,
  isVersioned: boolean,
): Pick<Secret, 'document' | 'version' | 'created' | 'custom'> {
  const data = answer && exactData(answer);
  const about = objectOf(isVersioned ? data?.['metadata'] : undefined);
  return {
    document: data && isVersioned ? objectOf(data['data']) : data,
    version: typeof about['version'] === 'number' ? about['version'] : undefined,
    created: typeof about['created_time'] === 'string' ? about['created_time'] : undefined,
    custom: parseHistory(about).custom,
  };
}
