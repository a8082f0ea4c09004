/** Reads sys/replication/performance/status as the type that the API declares. */
import type { PerformanceStatus } from '@holdfast/api/performance-status';
import { compactJson } from '../output/json.ts';
import type { Secret } from './secret.ts';

export const PERFORMANCE_STATUS = 'sys/replication/performance/status';

/** Returns the status in a response. A server without the endpoint has no performance replication, and yields `disabled`. */
export function performanceStatusIn(secret: Secret | undefined): PerformanceStatus {
  return JSON.parse(compactJson(secret?.data ?? { mode: 'disabled' }));
}

/** Formats the replication lag. While disconnected, only an upper bound is known. */
export function lagText(seconds: number | null, isConnected: boolean): string {
  if (seconds === null) return 'unknown';
  return isConnected ? `${seconds}s` : `up to ${Math.ceil(seconds)}s`;
}
