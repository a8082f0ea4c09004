import { durationText } from '../../components/time.ts';

/** Formats the replication lag. While disconnected, only an upper bound is known. */
export function lagText(seconds: number | null, isConnected: boolean): string {
  if (seconds === null) return 'unknown';
  return isConnected ? durationText(seconds) : `up to ${durationText(Math.ceil(seconds))}`;
}
