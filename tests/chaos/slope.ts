/** A server's resource usage at one moment. */
export type Sample = { readonly seconds: number; readonly bytes: number; readonly files: number };

const HOUR_S = 3600;

/** Bytes per hour by which memory grows: the slope of the line of least squares. 0 for fewer than two samples. */
export function slopePerHour(samples: readonly Sample[]): number {
  const count = samples.length;
  if (count < 2) return 0;
  const meanSeconds = samples.reduce((sum, { seconds }) => sum + seconds, 0) / count;
  const meanBytes = samples.reduce((sum, { bytes }) => sum + bytes, 0) / count;
  let above = 0;
  let below = 0;
  for (const { seconds, bytes } of samples) {
    above += (seconds - meanSeconds) * (bytes - meanBytes);
    below += (seconds - meanSeconds) ** 2;
  }
  return below === 0 ? 0 : (above / below) * HOUR_S;
}
