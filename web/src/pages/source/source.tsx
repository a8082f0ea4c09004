/**
 * The page about the Vault or OpenBao cluster (the source) that a warm standby copies: its key shares, the data that cannot be
 * converted (blockers), and the settings. The page stays open while the initial sync changes the role.
 */

import { sysReplicationDrSource } from '@holdfast/api/endpoints/sys-replication-source';
import type { SourceDetails, SourceFinding } from '@holdfast/api/warm-standby';
import { useEffect, useState } from 'react';
import type { CallOptions, Json } from '../../api/call.ts';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { ActionsCard } from '../../components/action-row.tsx';
import { ButtonLink } from '../../components/button.tsx';
import { Card, Empty, ErrorNotice, Loading, Notice } from '../../components/page.tsx';
import { PastedToken } from '../../components/pasted-token.tsx';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { Authorised } from '../dr/authorised.tsx';
import { ReplicationFrame } from '../replication/frame.tsx';
import { StopBootstrapping } from '../replication/stop-bootstrapping.tsx';
import { FindingTable, pathsIn } from '../restore/report.tsx';
import { SOURCE_FIELDS, SOURCE_LAYOUT } from './fields.ts';
import { SourceProgress, type SourceProps } from './status.tsx';

type AuthProps = { readonly options: CallOptions };

export default function Source() {
  const { dr } = useCluster();
  const source = dr?.source;
  if (source === undefined) {
    return (
      <ReplicationFrame>
        <Empty
          title="This cluster is not a warm standby"
          action={
            dr?.mode === 'disabled' && (
              <ButtonLink to="/replication/enable?mode=warm-standby">Set up</ButtonLink>
            )
          }
        >
          A warm standby is the DR secondary of a Vault or OpenBao cluster.
        </Empty>
      </ReplicationFrame>
    );
  }
  return (
    <ReplicationFrame>
      <SourceProgress source={source} />
      {dr?.mode === 'bootstrapping' ? (
        <InitialSync source={source} />
      ) : (
        <>
          <p className="help">
            The settings and the paths of blockers and closed items need a DR operation token.
          </p>
          <Authorised>{(options) => <Settings source={source} options={options} />}</Authorised>
        </>
      )}
    </ReplicationFrame>
  );
}

/**
 * The settings during the initial sync. Logins no longer work then, but this cluster's existing tokens still authorize DR
 * operations.
 */
function InitialSync({ source }: SourceProps) {
  const isLoggedIn = useCluster().screen === 'app';
  const [token, setToken] = useState('');
  const options = isLoggedIn ? {} : { token };
  return (
    <>
      {!isLoggedIn && (
        <details className="more">
          <summary>Show the blockers and the settings</summary>
          <PastedToken
            label="Token of this cluster"
            help="Its own tokens apply until the first conversion has succeeded."
            take={setToken}
          />
        </details>
      )}
      {(isLoggedIn || token !== '') && (
        <>
          <Settings source={source} options={options} />
          <ActionsCard title="Role of this cluster">
            <StopBootstrapping options={options} />
          </ActionsCard>
        </>
      )}
    </>
  );
}

function Settings({ source, options }: SourceProps & AuthProps) {
  const { data, error, loading, again } = useTypedRead<SourceDetails>(sysReplicationDrSource, {}, options);
  // biome-ignore lint/correctness/useExhaustiveDependencies: each read is audited, so only news in the status causes one
  useEffect(again, [source.summary]);
  return (
    <>
      {loading && <Loading what="Loading the settings" />}
      <ErrorNotice error={error} title="The settings cannot be read" />
      {data && <SettingsForm details={data} options={options} again={again} />}
    </>
  );
}

function SettingsForm({
  details,
  options,
  again,
}: AuthProps & { readonly details: SourceDetails; readonly again: () => void }) {
  const [saved, setSaved] = useState<Json>();
  const form = useEndpointForm({
    endpoint: sysReplicationDrSource,
    operation: 'update',
    fields: SOURCE_FIELDS,
    required: ['addresses'],
    initial: details,
    options,
    shape: (values): Json =>
      changedIn({ ...values, exclude: isUntouched ? details.exclude : exclude }, details),
  });
  const isUntouched: boolean = form.typed['exclude'] === details.exclude.join('\n');
  const exclude: readonly string[] = pathsIn(String(form.typed['exclude']));
  const excluding = {
    paths: exclude,
    set: (paths: readonly string[]) => form.type('exclude', paths.join('\n')),
  };
  return (
    <Card title="Settings">
      <FindingTable title="Blockers" findings={grouped(details.blockers)} excluding={excluding} />
      <FindingTable title="Kept closed" findings={grouped(details.closed ?? [])} excluding={excluding} />
      <CheckedForm
        form={form}
        {...SOURCE_LAYOUT}
        help={{
          token: 'Leave it empty to keep the credential. New addresses or TLS settings need it again.',
        }}
        submit="Save and pull a snapshot"
        after={saved === form.typed && <Notice tone="success" live title="The settings are saved." />}
        onDone={() => {
          setSaved(form.typed);
          again();
        }}
      />
      <FindingTable title="Differences" findings={grouped(details.notes)} />
    </Card>
  );
}

/**
 * Returns only the changed values. The server tests every connection setting that it receives, which fails while the source is
 * down.
 */
function changedIn(values: Json, stored: Json): Json {
  return Object.fromEntries(
    Object.entries(values).filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(stored[name])),
  );
}

function grouped(findings: readonly SourceFinding[]) {
  return [...Map.groupBy(findings, ({ text }) => text)].map(([text, alike]) => ({
    text,
    count: alike.length,
    paths: alike.map(({ path }) => path),
  }));
}
