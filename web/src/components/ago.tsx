import { agoText, utcText } from './time.ts';
import { useNow } from './use-now.ts';

/** Shows a relative time that keeps updating. An empty time shows `never`. */
export function Ago({ time, never = 'Never' }: { readonly time: string | null; readonly never?: string }) {
  const now = useNow();
  if (time === null || time === '') return never;
  return (
    <time dateTime={time} title={utcText(time)}>
      {agoText(time, now)}
    </time>
  );
}
