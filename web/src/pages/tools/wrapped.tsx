/** A new wrapping token, and how its recipient unwraps it. */
import type { Json } from '../../api/call.ts';
import { number, text } from '../../cluster/json-fields.ts';
import { Button } from '../../components/button.tsx';
import { callText } from '../../components/call-text.ts';
import { Calls, useTarget } from '../../components/calls.tsx';
import { SecretValue, useShownOnce } from '../../components/copy.tsx';
import { Rows } from '../../components/page.tsx';
import { durationText, utcText } from '../../components/time.ts';
import { Result } from './result.tsx';

export function Wrapped({ info, reset }: { readonly info: Json; readonly reset: () => void }) {
  const token = text(info['token']);
  const target = useTarget();
  useShownOnce(token, 'the wrapping token');
  const unwrap = (shown: string) =>
    callText(target, {
      verb: 'write',
      path: 'sys/wrapping/unwrap',
      body: { token: shown },
      needsNoToken: true,
    });
  return (
    <Result title="New wrapping token">
      <p>
        The wrapping token is shown only once. Any client with it can unwrap the data once, without a login.
      </p>
      <SecretValue label="Wrapping token" value={token} copyLabel="Copy token" />
      <WrappingFacts info={info} ttl={number(info['ttl'])} />
      <Calls title="The recipient runs" calls={unwrap(token)} shown={unwrap('••••••••')} />
      <div className="form-actions">
        <Button onClick={reset}>Done</Button>
      </div>
    </Result>
  );
}

/** Shows the properties of a wrapping token. `ttl` is in seconds, counted from its creation. */
export function WrappingFacts({ info, ttl }: { readonly info: Json; readonly ttl: number | undefined }) {
  const created = text(info['creation_time']);
  const expires = new Date(Date.parse(created) + (ttl ?? Number.NaN) * 1000).toJSON();
  return (
    <Rows
      rows={[
        { term: 'Creation path', value: <code>{text(info['creation_path'])}</code> },
        { term: 'Created', value: utcText(created) },
        { term: 'TTL', value: ttl === undefined ? 'unknown' : durationText(ttl) },
        { term: 'Expires', value: expires === null ? 'unknown' : utcText(expires) },
      ]}
    />
  );
}
