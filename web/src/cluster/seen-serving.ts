/** Whether the summary on this page sees a primary serve. The rest of the page must not suggest a failover then. */
import { useEffect, useSyncExternalStore } from 'react';

let isSeen = false;
const listeners = new Set<() => void>();

function publish(value: boolean): void {
  isSeen = value;
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

export function useReportServing(value: boolean): void {
  useEffect(() => {
    publish(value);
    return () => publish(false);
  }, [value]);
}

export function useSeenServing(): boolean {
  return useSyncExternalStore(subscribe, () => isSeen);
}
