/** The summary of the deployment, from the server of this page. */
import type { ReportedStatus } from '@holdfast/api/dr-status';
import { type NodeHealth, nodeHealthOf } from '@holdfast/api/node-health';
import { collectFacts, isStatusPath, type Read } from '@holdfast/api/summary/collect';
import { type Summary, summarize } from '@holdfast/api/summary/summarize';
import { useEffect, useRef } from 'react';
import { readerUntil } from '../api/reader.ts';
import { currentToken } from '../session/session.ts';
import { useStore } from '../session/use-store.ts';
import { useLookout } from './lookout.ts';
import { summaryStore } from './summary-store.ts';
import { useCluster } from './use-cluster.ts';

const ROUND_MS = 3_000;
const HEALTH_MS_MAX = 6_000;

/** Undefined before the first round, and while the server does not respond. */
export function useSummary(): Summary | undefined {
  const { reachable, dr, screen } = useCluster();
  useEffect(() => () => summaryStore.set(undefined), []);
  // The browser may reach a primary that this cluster does not.
  const seen = useLookout(dr?.serving?.isSilent === true)?.clusters;
  const sightings = useRef(seen);
  sightings.current = seen;
  const situation = JSON.stringify([
    dr?.role,
    dr?.lostWrites,
    dr?.protection?.connected,
    seen?.map(({ serves }) => serves),
  ]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: a new situation needs new audited reads
  useEffect(() => {
    if (!reachable) return summaryStore.set(undefined);
    const abort = new AbortController();
    const read = auditedOnce(readerUntil(abort.signal));
    let timer: ReturnType<typeof setTimeout> | undefined;
    const round = async (): Promise<void> => {
      const asked = ownHealth();
      const status =
        screen === 'sealed' ? undefined : await read<ReportedStatus>('sys/replication/dr/status');
      const facts = await collectFacts({
        now: Date.now(),
        isDenied: false,
        asked,
        status,
        read,
        sightings: sightings.current,
      });
      if (abort.signal.aborted) return;
      summaryStore.set(summarize(facts));
      timer = setTimeout(() => void round(), ROUND_MS);
    };
    void round();
    return () => {
      abort.abort();
      clearTimeout(timer);
    };
  }, [reachable, screen, situation]);
  return useStore(summaryStore);
}

/** An idle page must not fill the audit log. */
function auditedOnce(read: Read): Read {
  const answers = new Map<string, Promise<unknown>>();
  return async <T>(path: string, query?: Readonly<Record<string, string>>) => {
    if (isStatusPath(path)) return read<T>(path, query);
    if (currentToken() === undefined) return undefined;
    if (!answers.has(path)) answers.set(path, read(path));
    // Each path has one type.
    return answers.get(path) as ReturnType<typeof read<T>>;
  };
}

/** Its status code is part of the response, and no refusal. */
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
