/** The state of automatic failover in words. Pure. */
import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import type { StatusLabel } from '../../../cluster/labels.ts';
import { durationText } from '../../../components/time.ts';

export function autoFailoverLabel({ mode, paused, armed }: AutoFailoverStatus): StatusLabel {
  if (armed) return { text: 'armed', tone: 'success' };
  if (mode === 'off') return { text: 'off', tone: 'neutral' };
  if (paused) return { text: 'paused', tone: 'warning' };
  return mode === 'observe' ? { text: 'observing', tone: 'info' } : { text: 'not armed', tone: 'warning' };
}

/** The sentence that says which secondary takes over, after what delay, and with what maximum loss. */
export function takeoverText({ secondary, delay, max_loss }: AutoFailoverStatus): string {
  return `If the primary is lost, ${secondary || 'the secondary'} takes over after ${durationText(delay)} and loses ${lossText(max_loss)}.`;
}

export function lossText(maxLoss: number): string {
  return maxLoss === 0 ? 'no acknowledged write' : `at most ${durationText(maxLoss)} of writes`;
}

/** Formats a server message as a sentence. */
export function sentence(text: string): string {
  return text === '' || text.endsWith('.') ? text : `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}
