/**
 * Shown when a rejoin has stopped because this cluster completed a rekey that the new primary lacks. The operator either carries
 * the rekey over to the primary, or discards it by entering the primary's key shares.
 */

import {
  sysReplicationDrLostRekey,
  sysReplicationDrLostRekeyCarryOver,
  sysReplicationDrLostRekeyConfirm,
} from '@holdfast/api/endpoints/sys-replication-lost-rekey';
import type { LostRekey } from '@holdfast/api/lost-rekey';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { TokenField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { Card, Notice, Progress } from '../../components/page.tsx';

export function LostRekeyCard() {
  const when = useCluster().dr?.role !== 'primary';
  const { data, again } = useTypedRead<LostRekey>(
    sysReplicationDrLostRekey,
    {},
    { token: null, everyMs: 2_000, when },
  );
  if (!when || data === undefined || data.state === 'none') return null;
  if (data.state !== 'open') return <Notice title={data.summary} />;
  const { summary, can_carry_over, progress, required } = data;
  const primary = data.primary ?? 'the primary';
  return (
    <Card title="Choose which key shares to keep">
      <Notice
        tone="danger"
        live
        title={`The rejoin stopped: ${primary} lacks a rekey of this cluster.`}
        runbook="the-old-primary-is-back"
      >
        <p>{summary}</p>
      </Notice>
      {can_carry_over && (
        <SecretForm
          label={`Token with sudo on ${primary}`}
          help="Keeps the new shares, which then unseal both clusters."
          button="Carry the rekey over"
          send={(primary_token) =>
            call(sysReplicationDrLostRekeyCarryOver, 'update', { primary_token }, { token: null }).then(again)
          }
        />
      )}
      <Progress
        label={`Key shares of ${primary}`}
        done={progress}
        total={required}
        text={`${progress} of ${required}`}
      />
      <SecretForm
        label={`Key share of ${primary}`}
        help={`Keeps the shares of ${primary}, and discards the rekey.`}
        button="Confirm with this share"
        send={(key) => call(sysReplicationDrLostRekeyConfirm, 'update', { key }, { token: null }).then(again)}
      />
    </Card>
  );
}

type SecretFormProps = {
  readonly label: string;
  readonly help: string;
  readonly button: string;
  readonly send: (secret: string) => Promise<void>;
};

function SecretForm({ label, help, button, send }: SecretFormProps) {
  const [secret, setSecret] = useState('');
  return (
    <Form
      submit={button}
      secondary
      why={secret === '' ? 'Fill in the field.' : undefined}
      act={() => send(secret).finally(() => setSecret(''))}
      failed="The server refused the request"
    >
      <TokenField label={label} value={secret} onChange={setSecret} help={help} />
    </Form>
  );
}
