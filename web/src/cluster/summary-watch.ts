/**
 * Polls for the health summary of the whole deployment. It combines this server's status endpoints with the browser's own probes
 * of the other clusters.
 */
import type { AnyStatus } from '@holdfast/api/dr-status';
import type { WhoServes } from '@holdfast/api/failover';
import { type NodeHealth, nodeHealthOf } from '@holdfast/api/node-health';
import { summarize } from '@holdfast/api/summary/summarize';
import { isStatusPath, type Read, surveyDeployment } from '@holdfast/api/survey/walk';
import { useEffect, useRef } from 'react';
import { readerUntil } from '../api/reader.ts';
import { currentToken } from '../session/session.ts';
import { useStore } from '../session/use-store.ts';
import { recoveryChangesStore } from './recovery-changes.ts';
import { summaryShownStore, summaryStore } from './summary-store.ts';
import { useCluster } from './use-cluster.ts';

const ROUND_MS = 3_000;
/** The polling interval while only the header shows the health. A change of the replication status triggers a poll at once. */
const HEADER_ROUND_MS = 20_000;
const HEALTH_MS_MAX = 6_000;

/** Renders nothing, and keeps `summaryStore` up to date. `seen` is the state of the peers as this browser probed them. */
export default function SummaryWatch({ seen }: { readonly seen: WhoServes | undefined }): null {
  const { dr, screen, locked } = useCluster();
  const isShown = useStore(summaryShownStore);
  const isDenied = locked !== undefined;
  const sightings = useRef(seen);
  sightings.current = seen;
  const situation = JSON.stringify([
    useStore(recoveryChangesStore),
    dr?.role,
    dr?.connection_state === 'ready',
    dr?.lost_writes,
    dr?.protection?.connected,
    dr?.protection?.protected,
    seen?.clusters.map(({ serves, state }) => serves || state === 'left'),
  ]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the next step of one role is wrong for another
  useEffect(() => () => summaryStore.set(undefined), [screen, dr?.mode]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: a new situation needs new audited reads
  useEffect(() => {
    const abort = new AbortController();
    let read = cacheAuditedReads(readerUntil(abort.signal));
    let backups = '';
    let timer: ReturnType<typeof setTimeout> | undefined;
    const round = async (): Promise<void> => {
      const asked = ownHealth();
      const status = screen === 'sealed' ? undefined : await read<AnyStatus>('sys/replication/dr/status');
      // Drop the cached reads when the backup's readiness checks change, because a new or repaired backup shows there first.
      const checks = status?.verdict?.checks.filter(({ name }) => name === 'backup') ?? [];
      const current = checks.map(({ subject, state }) => `${subject} ${state}`).join();
      if (current !== backups) [read, backups] = [cacheAuditedReads(readerUntil(abort.signal)), current];
      const survey = await surveyDeployment({
        now: Date.now(),
        isDenied,
        asked,
        status,
        read,
        sightings: sightings.current?.clusters,
      });
      if (abort.signal.aborted) return;
      summaryStore.set(summarize(survey));
      timer = setTimeout(() => void round(), isShown ? ROUND_MS : HEADER_ROUND_MS);
    };
    void round();
    return () => {
      abort.abort();
      clearTimeout(timer);
    };
  }, [screen, isShown, isDenied, situation]);
  return null;
}

/** Caches audited reads, because an idle page must not fill the audit log. */
function cacheAuditedReads(read: Read): Read {
  const answers = new Map<string, Promise<unknown>>();
  return async <T>(path: string, query?: Readonly<Record<string, string>>) => {
    if (isStatusPath(path)) return read<T>(path, query);
    if (currentToken() === undefined) return undefined;
    if (!answers.has(path)) answers.set(path, read(path));
    // Each path has one type.
    return answers.get(path) as ReturnType<typeof read<T>>;
  };
}

/** Reads sys/health, whose status code is part of the result and not an error. */
async function ownHealth(): Promise<NodeHealth> {
  try {
    const signal = AbortSignal.timeout(HEALTH_MS_MAX);
    const response = await fetch('/v1/sys/health?faults=true', {
      credentials: 'omit',
      cache: 'no-store',
      signal,
    });
    return nodeHealthOf(location.origin, response.status, await response.text());
  } catch {
    return nodeHealthOf(location.origin);
  }
}
