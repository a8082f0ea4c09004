/** Shows the doctor's diagnosis of the connection to a primary, one step (hop) at a time. */
import type { Endpoint } from '@holdfast/api';
import type { Check, CheckState } from '@holdfast/api/failover';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { dataOf } from '../../api/use-typed-read.ts';
import { Button } from '../../components/button.tsx';
import { ErrorNotice, Notice } from '../../components/page.tsx';
import { useSending } from '../../components/use-sending.ts';
import { fieldLabel } from '../../forms/labels.ts';
import { CHECK_STATE, CheckList, Findings } from './findings.tsx';

export type Diagnosis = {
  readonly verdict: CheckState;
  readonly summary: string;
  readonly hops: readonly {
    readonly port: 'api' | 'cluster';
    readonly hop: string;
    readonly target: string;
    readonly state: CheckState | 'skipped';
    readonly reason: string;
    readonly remedy: string;
  }[];
  /** The seal checks of the clusters that have an auto seal. */
  readonly seals?: readonly Check[];
};

export function DiagnosisView({
  diagnosis: { verdict, summary, hops, seals },
}: {
  readonly diagnosis: Diagnosis;
}) {
  return (
    <>
      <Notice tone={CHECK_STATE[verdict].tone} live title={summary} />
      {[
        ...Map.groupBy(
          hops.filter(({ reason }) => reason !== ''),
          ({ port }) => port,
        ),
      ].map(([port, ofPort]) => (
        <div key={port} className="stack tight">
          <h3>
            {fieldLabel(port)} port <code className="muted">{ofPort[0]?.target}</code>
          </h3>
          <Findings
            findings={ofPort.map((hop) => ({
              ...hop,
              state: CHECK_STATE[hop.state],
              title: fieldLabel(hop.hop),
            }))}
          />
        </div>
      ))}
      {seals !== undefined && (
        <div className="stack tight">
          <h3>Seals</h3>
          <CheckList checks={seals} />
        </div>
      )}
    </>
  );
}

/** Runs the doctor with what is typed in a form, or without `fields` on the current primary. */
export function CheckConnection({
  endpoint,
  fields,
}: {
  readonly endpoint: Endpoint;
  readonly fields?: Json;
}) {
  const { busy, failure, send } = useSending();
  const typed = JSON.stringify(fields ?? {});
  const [found, setFound] = useState<{ readonly typed: string; readonly diagnosis: Diagnosis }>();
  const check = async (): Promise<void> => {
    setFound(undefined);
    setFound({ typed, diagnosis: dataOf(await call(endpoint, 'update', fields)) });
  };
  return (
    <>
      <div className="form-actions">
        <Button busy={busy} onClick={() => void send(check)}>
          {fields === undefined ? 'Check the connection' : 'Check the connection first'}
        </Button>
        <span className="help">This changes nothing{fields && ', and the token stays valid'}.</span>
      </div>
      <ErrorNotice error={failure} />
      {found?.typed === typed && <DiagnosisView diagnosis={found.diagnosis} />}
    </>
  );
}
