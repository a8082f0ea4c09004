/** The witness in a topology picture, with a line to the primary and one to the secondary. */
import './dr.css';
import type { AutoFailoverStatus, WitnessStatus } from '@holdfast/api/auto-failover';
import { Link } from 'wouter';
import { useCluster, useThisCluster, useUnknownSince } from '../../cluster/use-cluster.ts';
import { Ago } from '../../components/ago.tsx';
import { Tag } from '../../components/page.tsx';
import { autoFailoverLabel, sentence } from './auto-failover/words.ts';

const LINKS = {
  reachable: { look: 'up', text: 'Reachable', tone: 'success' },
  unreachable: { look: 'down', text: 'Unreachable', tone: 'danger' },
  unknown: { look: 'unknown', text: 'Link state unknown', tone: 'neutral' },
} as const;

export function Witness({
  status,
  isAlone,
}: {
  readonly status: AutoFailoverStatus | undefined;
  /** The picture has no other cluster of the DR replication set. */
  readonly isAlone: boolean;
}) {
  const isPrimary = useCluster().dr?.role === 'primary' || isAlone;
  const here = useThisCluster().label;
  if (!status?.witness) return null;
  const { type, location, state, error, last_contact, secondary_error } = status.witness;
  // The secondary reports to the primary whether it reaches the witness, and the primary is armed only while it does.
  const peerState = secondary_error ? 'unreachable' : isPrimary && status.armed ? 'reachable' : 'unknown';
  const own = <Line from={here} state={state} />;
  const other = !isAlone && (
    <Line from={isPrimary ? status.secondary || 'the secondary' : 'the primary'} state={peerState} />
  );
  return (
    <section className="witness" aria-label="Witness">
      {isPrimary ? own : other}
      <div className={`site ${LINKS[state].tone}`}>
        <div className="card-head">
          <h3>Witness</h3>
          <Tag>{type}</Tag>
        </div>
        <p className="help">
          <Link href="/dr/auto-failover">Automatic failover: {autoFailoverLabel(status).text}</Link>
        </p>
        <p className="site-node">
          <code>{location}</code>
        </p>
        {secondary_error && state !== 'unreachable' && <p className="help">{sentence(secondary_error)}</p>}
        {state === 'unreachable' && (
          <p className="help">
            {sentence(error)}
            {last_contact !== null && (
              <span className="block">
                Last contact <Ago time={last_contact} />
              </span>
            )}
          </p>
        )}
      </div>
      {isPrimary ? other : own}
    </section>
  );
}

function Line({ from, state }: { readonly from: string; readonly state: WitnessStatus['state'] }) {
  const { look, text } = LINKS[useUnknownSince() === undefined ? state : 'unknown'];
  return (
    <p className={`site-line ${look}`}>
      <strong>{text}</strong> <span className="help">from {from}</span>
    </p>
  );
}
