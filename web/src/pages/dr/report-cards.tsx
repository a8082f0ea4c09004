/**
 * The optional parts of a failover report: why an automatic failover happened, and the results of the hooks and the public
 * address check.
 */
import './dr.css';
import type { AutomaticFailover } from '@holdfast/api/auto-failover';
import type { Report } from '@holdfast/api/failover';
import type { HookDelivery, PublicAddressCheck } from '@holdfast/api/hooks';
import type { StatusLabel } from '../../cluster/labels.ts';
import { Card } from '../../components/page.tsx';
import { clockText, countedText, utcText } from '../../components/time.ts';
import { lossText } from './auto-failover/words.ts';
import { CHECK_STATE, type Finding, Findings } from './findings.tsx';

const DELIVERY: Readonly<Record<HookDelivery['state'], StatusLabel>> = {
  pending: { text: 'Pending', tone: 'info' },
  retrying: { text: 'Retrying', tone: 'warning' },
  delivered: { text: 'Delivered', tone: 'success' },
  failed: { text: 'Failed', tone: 'danger' },
  superseded: { text: 'Superseded', tone: 'neutral' },
};

const ADDRESS: Readonly<Record<PublicAddressCheck['state'], StatusLabel>> = {
  reaches: CHECK_STATE.go,
  elsewhere: CHECK_STATE.stop,
  unknown: { text: 'Unknown', tone: 'warning' },
};

export function TimelineCard({ failover }: { readonly failover: AutomaticFailover }) {
  return (
    <Card title="Why it failed over">
      <p>
        {failover.reason} The failover lost {lossText(failover.max_loss)}.
      </p>
      <ol className="events">
        {failover.timeline.map(({ time, text }) => (
          <li key={time + text}>
            <time dateTime={time}>{clockText(time, Date.parse(time))}</time>
            <p>{text}</p>
          </li>
        ))}
      </ol>
    </Card>
  );
}

export function HooksCard({ report: { hooks = [], public_address } }: { readonly report: Report }) {
  const findings = [
    ...hooks.map(deliveryFinding),
    ...(public_address ? [addressFinding(public_address)] : []),
  ];
  if (findings.length === 0) return null;
  return (
    <Card title="Hooks and public address">
      <Findings findings={findings} />
    </Card>
  );
}

function deliveryFinding({
  hook,
  event,
  epoch,
  state,
  attempts,
  last_attempt,
  error,
}: HookDelivery): Finding {
  const tried =
    last_attempt === null
      ? 'Not attempted.'
      : `${countedText(attempts, 'attempt')}, ${attempts > 1 ? 'the last ' : ''}at ${utcText(last_attempt)}.`;
  return {
    state: DELIVERY[state],
    title: hook,
    subject: `${event}, epoch ${epoch}`,
    reason: error === null ? tried : `${tried} Error: ${error}.`,
  };
}

function addressFinding({ address, state, summary, checked_at }: PublicAddressCheck): Finding {
  return {
    state: ADDRESS[state],
    title: 'Public address',
    subject: address,
    reason: `${summary} Checked at ${utcText(checked_at)}.`,
  };
}
