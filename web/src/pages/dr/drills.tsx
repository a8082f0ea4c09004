/** Drills: a DR secondary promotes a copy of itself in isolation, and keeps a signed record. */

import type { DrillStatus, DrillStep, SignedDrill } from '@holdfast/api/drill';
import {
  sysDrillFinish,
  sysDrillRecord,
  sysDrillStart,
  sysDrillStatus,
  sysDrillVerify,
} from '@holdfast/api/endpoints/sys-drill';
import { shellWord } from '@holdfast/api/shell-word';
import { useState } from 'react';
import { Link, useSearchParams } from 'wouter';
import { type CallOptions, call } from '../../api/call.ts';
import { usePollWhile, useTypedRead } from '../../api/use-typed-read.ts';
import { otherClusters } from '../../cluster/names.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { Button } from '../../components/button.tsx';
import { Calls, useTarget } from '../../components/calls.tsx';
import { downloadText } from '../../components/copy.tsx';
import { TextArea, TokenField } from '../../components/field.tsx';
import { Filtered } from '../../components/filtered.tsx';
import { Form } from '../../components/form.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { ManualLink } from '../../components/manual-link.tsx';
import { Card, ErrorNotice, Loading, Notice, Progress, Tag, Warnings } from '../../components/page.tsx';
import { msText, numberText, utcText } from '../../components/time.ts';
import { UiLink } from '../../components/ui-link.tsx';
import { useSecret } from '../../session/use-store.ts';
import { Figures } from '../replication/figures.tsx';
import { ReplicationFrame } from '../replication/frame.tsx';
import { Authorised } from './authorised.tsx';
import { checksOf, needsToken } from './drill-checks.ts';
import { PrepareDrill } from './drill-prepare.tsx';
import { CheckList, Findings, outcomeLabel } from './findings.tsx';
import { useReadiness } from './use-readiness.ts';

type Access = { readonly options: CallOptions };

const STEPS: Readonly<Record<DrillStep, string>> = {
  copy: 'Copying the data',
  promote: 'Promoting the copy',
  checks: 'Running the checks',
  hold: 'Keeping the copy for checks from the CLI',
  discard: 'Discarding the copy',
};

export default function Drills() {
  const { dr, screen } = useCluster();
  const hasToken = useSecret('operation-token') !== undefined;
  const [primary] = otherClusters(dr);
  return (
    <ReplicationFrame>
      <p className="lead">
        A drill promotes an isolated copy of a DR secondary, runs your checks against it, and discards it.
        Replication continues meanwhile.
      </p>
      {dr?.mode !== 'secondary' && <PrepareDrill key={screen} />}
      {dr?.mode === 'secondary' && !dr.source && !hasToken && primary && (
        <Notice title="A drill needs a token.">
          <p>
            Ask the key holders below, or{' '}
            <UiLink address={primary.apiAddress} page="dr/drills">
              create a drill token on {primary.label}
            </UiLink>
            .
          </p>
        </Notice>
      )}
      {dr?.role !== 'fenced' && <Authorised>{(options) => <ClusterDrills options={options} />}</Authorised>}
    </ReplicationFrame>
  );
}

function ClusterDrills({ options }: Access) {
  const { dr } = useCluster();
  const [search, setSearch] = useSearchParams();
  const reading = useTypedRead<DrillStatus>(sysDrillStatus, {}, options);
  const { data, error, loading, again } = reading;
  usePollWhile(Boolean(data?.running), reading);
  if (data === undefined)
    return loading ? (
      <Loading what="Loading the drills" />
    ) : (
      <ErrorNotice error={error} title="The drills cannot be read" />
    );
  const { running, drills } = data;
  const shown = search.get('id') ?? drills[0]?.id;
  const started = (): void => {
    setSearch({}, { replace: true });
    again();
  };
  return (
    <>
      {dr?.mode === 'secondary' && <Start options={options} running={running} onStarted={started} />}
      {shown !== undefined && running === null && <OneDrill id={shown} options={options} />}
      {drills.length > 1 && (
        <Filtered label="Drills" items={drills} text={({ finished }) => utcText(finished)}>
          {(page) => (
            <ItemTable label="All drills" items={page}>
              {({ id, finished, passed, time_to_serve_ms }) => ({
                key: id,
                Drill: <Link href={`/dr/drills?id=${encodeURIComponent(id)}`}>{utcText(finished)}</Link>,
                Outcome: <Outcome passed={passed} />,
                'Time to serve (RTO)': time_to_serve_ms > 0 ? msText(time_to_serve_ms) : '–',
              })}
            </ItemTable>
          )}
        </Filtered>
      )}
      {dr?.mode === 'secondary' && <DrillCommand />}
    </>
  );
}

function Start({
  options,
  running,
  onStarted,
}: Access & Pick<DrillStatus, 'running'> & { readonly onStarted: () => void }) {
  const [checks, setChecks] = useState('');
  const [token, setToken] = useState('');
  const failing =
    useReadiness().data?.checks.filter(({ name, state }) => state === 'stop' && name !== 'drill') ?? [];
  if (running !== null) {
    // The React key remounts the card, which drops the focus. Otherwise a second Enter on the button that started the drill would
    // cancel it.
    return (
      <Card key="running" title="A drill is running">
        <Form
          submit="Cancel the drill"
          danger
          act={async () => void (await call(sysDrillFinish, 'update', { id: running.id }, options))}
        >
          <Progress
            label={STEPS[running.step]}
            done={running.percent}
            total={100}
            text={`${running.percent} %`}
          />
        </Form>
      </Card>
    );
  }
  const list = checksOf(checks);
  const isNeeded = list !== undefined && needsToken(list);
  const why =
    list === undefined
      ? 'The checks look like JSON but are not valid JSON.'
      : isNeeded && token === ''
        ? 'Enter a token that may read these paths, or remove the checks.'
        : isNeeded && token === options.token
          ? "The checks need a token other than the one that starts the drill, such as an application's."
          : undefined;
  const start = async (): Promise<void> => {
    await call(sysDrillStart, 'update', { checks: list, ...(token !== '' && { token }) }, options);
    onStarted();
  };
  return (
    <Card title="New drill">
      <Form submit="Start the drill" why={why} act={start}>
        <p>
          Every drill verifies that the promoted copy can write and read, and measures the RTO. Add checks to
          test your own secrets too.
        </p>
        {failing.length > 0 && (
          <>
            <Notice tone="warning" title="A drill would fail now, because these readiness checks fail." />
            <CheckList checks={failing} />
          </>
        )}
        <div className="fields">
          <TextArea
            label="Your checks"
            optional
            rows={2}
            placeholder="secret/data/payments/database"
            value={checks}
            onChange={setChecks}
            help="One API path per line, which must be readable on the copy. KV 2 paths include data/. A JSON list of checks also works."
          />
          <TokenField
            label="Token for the checks"
            optional={!isNeeded}
            value={token}
            onChange={setToken}
            help="Required with checks: a token of the primary that may read their paths, such as an application's."
          />
        </div>
      </Form>
    </Card>
  );
}

function DrillCommand() {
  const token = useCluster().dr?.source
    ? 'an operation token'
    : "a drill token; the primary's Drills page shows how to get a long-lived one";
  const { origin } = useTarget();
  const curl = 'curl -H "X-Vault-Token: $HOLDFAST_DR_TOKEN"';
  const url = (path: string): string => shellWord(`${origin}/v1/sys/${path}`);
  return (
    <Card title="Schedule drills">
      <Calls
        title="Run a drill from a script"
        calls={{
          cli: `VAULT_ADDR=${shellWord(origin)} holdfast operator dr drill -record=drill.json`,
          api: `${curl} -X POST ${url(sysDrillStart.path)}\n# Repeat until "running" is null. The first of "drills" has the outcome.\n${curl} ${url(sysDrillStatus.path)}`,
        }}
      />
      <p className="help">
        Set <code>HOLDFAST_DR_TOKEN</code> to {token}. The CLI takes <code>-read=PATH</code> for each check,
        with its token in <code>VAULT_TOKEN</code>, and exits with 2 if the drill fails.
      </p>
    </Card>
  );
}

function Outcome({ passed }: { readonly passed: boolean }) {
  const { tone, text } = outcomeLabel(passed);
  return <Tag tone={tone}>{text}</Tag>;
}

function OneDrill({ id, options }: Access & { readonly id: string }) {
  const { data: signed, error } = useTypedRead<SignedDrill>(sysDrillRecord, { id }, options);
  const { data: verification } = useTypedRead<{ readonly valid: boolean }>(
    sysDrillVerify,
    { record: signed?.record, signature: signed?.signature },
    { ...options, operation: 'update', when: signed !== undefined },
  );
  if (signed === undefined) return <ErrorNotice error={error} title="The record cannot be read" />;
  const { record } = signed;
  return (
    <Card
      title={`Drill of ${utcText(record.finished)}`}
      actions={
        <Button onClick={() => downloadText(`drill-${id}.json`, JSON.stringify(signed, null, 2))}>
          Download the signed record
        </Button>
      }
    >
      <Figures
        figures={[
          { term: 'Outcome', value: <Outcome passed={record.passed} /> },
          {
            term: 'Time to serve (RTO)',
            value: record.time_to_serve_ms > 0 ? msText(record.time_to_serve_ms) : '',
            help: 'From the promotion request to the first write',
          },
          { term: 'Entries', value: numberText(record.entries), help: `Copied in ${msText(record.copy_ms)}` },
          {
            term: 'Signature',
            value: verification === undefined ? '' : verification.valid ? 'Valid' : 'Not valid',
          },
        ]}
      />
      {record.error !== '' && (
        <Notice tone="danger" title="The drill failed.">
          <p>
            Correct the cause below, and run it again. <ManualLink page="drills" />
          </p>
          <p className="api-text">{record.error}</p>
        </Notice>
      )}
      <Warnings lines={record.warnings} />
      <Findings
        findings={record.checks.map(({ name, passed, detail }) => ({
          state: outcomeLabel(passed),
          title: name,
          reason: detail,
        }))}
      />
    </Card>
  );
}
