import { agoText, utcText } from './time.ts';
import { useNow } from './use-now.ts';

/** How long ago, counting on. An empty time is `never`. */
export function Ago({ time, never = 'Never' }: { readonly time: string | null; readonly never?: string }) {
  const now = useNow();
  if (time === null || time === '') return never;
  return (
    <time dateTime={time} title={utcText(time)}>
      {agoText(time, now)}
    </time>
  );
}
