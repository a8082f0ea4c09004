/** Durations as metrics. */
import type { Env } from './env.ts';

/** Starts now. The returned function samples the time since then, in ms. */
export function stopwatch({ clock, metrics }: Pick<Env, 'clock' | 'metrics'>, name: string): () => void {
  const begun = clock.monotonic();
  return () => metrics.sample(name, clock.monotonic() - begun);
}
