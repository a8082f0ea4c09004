/**
 * Shows the status of a warm standby's source: the Vault or OpenBao cluster whose snapshots it pulls. Neither this page nor the
 * entry of key shares needs a token.
 */
import { sysReplicationDrSourceKey } from '@holdfast/api/endpoints/sys-replication-source';
import type { SourceState, SourceStatus } from '@holdfast/api/warm-standby';
import type { ReactNode } from 'react';
import { Link, useLocation } from 'wouter';
import { call, type Json } from '../../api/call.ts';
import type { StatusLabel } from '../../cluster/labels.ts';
import { OWN_LAG } from '../../cluster/lag.ts';
import { useCluster, useUnknownSince } from '../../cluster/use-cluster.ts';
import { refresh } from '../../cluster/watch.ts';
import { Ago } from '../../components/ago.tsx';
import { CommandBox } from '../../components/copy.tsx';
import { Card, Notice, Progress, Rows, Tag } from '../../components/page.tsx';
import { ShareForm } from '../../components/share-form.tsx';
import { bytesText, durationText, msText, numberText, utcText } from '../../components/time.ts';
import { UiLink } from '../../components/ui-link.tsx';
import { Figures } from '../replication/figures.tsx';
import { LagCharts } from '../replication/lag-chart.tsx';

export type SourceProps = { readonly source: SourceStatus };

/** `remedy` is what to do in the settings. The server's own remedy names CLI commands. */
const STATES: Readonly<Record<SourceState, StatusLabel & { readonly remedy?: string }>> = {
  starting: { text: 'Starting', tone: 'info' },
  following: { text: 'Following', tone: 'success' },
  'needs-keys': { text: 'Needs key shares', tone: 'warning' },
  blocked: {
    text: 'Blocked',
    tone: 'danger',
    remedy: 'Exclude the blockers, or remove them from the source.',
  },
  denied: {
    text: 'Credential refused',
    tone: 'danger',
    remedy: 'Enter a credential that may read snapshots.',
  },
  unreachable: {
    text: 'Unreachable',
    tone: 'danger',
    remedy: 'Unseal the source, or check the route and its addresses.',
  },
  'other-cluster': {
    text: 'Another cluster',
    tone: 'danger',
    remedy: 'Correct the addresses of the source.',
  },
  failed: { text: 'Failed', tone: 'danger' },
};

export default function WarmStandbyDetails({ source }: SourceProps) {
  const { dr, lag } = useCluster();
  const samples = lag.get(OWN_LAG);
  const { snapshot, credential_expires: expires } = source;
  return (
    <>
      <SourceProgress source={source}>
        {samples && <LagCharts charts={[{ title: 'Behind the source', samples }]} />}
      </SourceProgress>
      <Card title="Source cluster" actions={<Link href="/dr/source">Settings</Link>}>
        <Rows
          rows={[
            { term: 'Name', value: source.cluster_name },
            {
              term: 'Addresses',
              value: source.addresses.map((address) => (
                <p key={address}>
                  <UiLink address={address} />
                </p>
              )),
            },
            { term: 'Version', value: source.version ?? 'unknown' },
            { term: 'Serves clients', value: source.serves ? 'Yes' : 'No: sealed or unreachable' },
            { term: 'Last heartbeat', value: <Ago time={dr?.last_contact ?? null} /> },
            { term: 'Raft index of the snapshot', value: numberText(snapshot?.raft_index) },
            expires !== null && { term: 'Token expires', value: utcText(expires) },
          ]}
        />
      </Card>
    </>
  );
}

/** Shows the state and the RPO, below a notice of whatever has stopped the updates. */
export function SourceProgress({ source, children }: SourceProps & { readonly children?: ReactNode }) {
  const { state, snapshot, activity } = source;
  const lagSeconds = useCluster().dr?.lag_seconds;
  const isKnown = useUnknownSince() === undefined;
  const [path] = useLocation();
  const { text, tone, remedy } = STATES[state];
  return (
    <>
      <KeyHolders source={source} />
      {tone === 'danger' && (
        <Notice tone="danger" title={source.summary}>
          <p>
            {remedy ?? source.remedy}{' '}
            {remedy && path !== '/dr/source' && <Link href="/dr/source">Open the settings</Link>}
          </p>
        </Notice>
      )}
      {Boolean(source.closed) && (
        <Notice tone="warning" title={`Mounts and items kept closed: ${numberText(source.closed)}`}>
          <p>They cannot be converted, and will not work after a promotion. The settings list them.</p>
        </Notice>
      )}
      <Card title="Status">
        <Figures
          figures={[
            {
              term: 'State',
              value: <Tag tone={tone}>{text}</Tag>,
              help: `Pulls a snapshot every ${durationText(source.interval_seconds)}`,
            },
            {
              term: 'RPO',
              value: isKnown && lagSeconds !== undefined ? durationText(lagSeconds) : 'unknown',
              help: 'A failover loses the writes after the last snapshot',
            },
            {
              term: 'Last snapshot',
              value: <Ago time={snapshot?.requested ?? null} never="None yet" />,
              ...(snapshot && {
                help: `${bytesText(snapshot.bytes)}, applied in ${msText(snapshot.duration_ms)}`,
              }),
            },
          ]}
        />
        {state === 'starting' && <Progress label="Snapshot" done={0} total={0} text={activity} />}
        {children}
      </Card>
    </>
  );
}

function KeyHolders({ source: { keys_needed: count, summary } }: SourceProps) {
  if (count === null) return null;
  const send = async (body: Json): Promise<void> => {
    await call(sysReplicationDrSourceKey, 'update', body, { token: null }).finally(refresh);
  };
  return (
    <Card title="The key holders of the source are needed">
      <p>{summary}</p>
      <div className="grid">
        <div>
          <CommandBox
            label="Send this link to the key holders"
            command={`${location.origin}/ui/dr/source`}
            copyLabel="Copy link"
            copied="Link copied!"
            secret={false}
          />
        </div>
        <ShareForm count={count} submit={(key) => send({ key })} reset={() => send({ reset: true })} />
      </div>
    </Card>
  );
}
