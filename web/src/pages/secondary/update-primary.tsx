/** The page that connects a DR secondary to another primary, or disconnects it. */
import { sysReplicationDrSecondaryUpdatePrimary } from '@holdfast/api/endpoints/sys-replication';
import { type FormEvent, useState } from 'react';
import { call } from '../../api/call.ts';
import { readActivationToken, whyNoAddress } from '../../cluster/activation-token.ts';
import { servingLabel } from '../../cluster/names.ts';
import { useCluster, useThisCluster, useWhyNot } from '../../cluster/use-cluster.ts';
import { awaitChange } from '../../cluster/watch.ts';
import { Button } from '../../components/button.tsx';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { Card, Notice, Warnings } from '../../components/page.tsx';
import { FormFields } from '../../forms/form-fields.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { useGo } from '../../leaving/use-go.ts';
import { ExpiredToken } from '../replication/expired-token.tsx';
import { PublicKey } from '../replication/public-key.tsx';
import { RoleButton, WhichCluster } from '../replication/role-button.tsx';
import { OperationTokenField, useOperationToken, whyNoToken } from './operation-token-field.tsx';

const FIELDS = [
  'token',
  'update_primary_addrs',
  'primary_api_addr',
  'ca_file',
  'ca_path',
  'ca_cert',
  'client_cert_pem',
  'client_key_pem',
  'force',
];

export default function UpdatePrimary() {
  const { dr } = useCluster();
  const whyNot = useWhyNot('update-primary');
  const [operationToken, setOperationToken] = useOperationToken();
  const [open, setOpen] = useState(false);
  const go = useGo();
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const form = useEndpointForm({
    endpoint: sysReplicationDrSecondaryUpdatePrimary,
    operation: 'update',
    fields: FIELDS,
    values: { dr_operation_token: operationToken },
    options: { token: null },
  });
  const typed = (name: string): string => String(form.typed[name] ?? '').trim();
  const token = typed('token');
  const here = useThisCluster();
  const primary = readActivationToken(token)?.address || undefined;
  const why =
    whyNot ??
    whyNoToken(operationToken) ??
    (token === '' && typed('update_primary_addrs') === ''
      ? 'Paste the activation token of the new primary, or enter its addresses.'
      : whyNoAddress(token, typed('primary_api_addr')));
  return (
    <Card title="Update primary">
      <form
        className="stack"
        noValidate
        onSubmit={(event: FormEvent) => {
          event.preventDefault();
          if (why === undefined) setOpen(true);
        }}
      >
        <p>
          Connects this secondary to another primary of its set. Its data is kept, and only the differences
          are transferred. Writes that exist only on this cluster are kept as stranded writes.
        </p>
        <Warnings lines={warnings} />
        <OperationTokenField value={operationToken} onChange={setOperationToken} />
        <FormFields
          form={form}
          labels={{
            token: 'Secondary activation token',
            force: 'Join another replication set, which replaces all data of this cluster',
          }}
          help={{
            token: 'Generated on the new primary: Secondaries, Add.',
            force:
              'Overrides the check that the token belongs to this replication set. Every secret that only this cluster has is lost.',
          }}
          more={['update_primary_addrs', 'ca_path', 'client_cert_pem', 'client_key_pem', 'force']}
        />
        <PublicKey type="dr" operationToken={operationToken} why={whyNoToken(operationToken)} />
        <ExpiredToken token={token} />
        <div className="form-actions">
          <Button type="submit" kind="primary" why={why} aria-haspopup="dialog">
            Update
          </Button>
          <ForgetPrimary operationToken={operationToken} onWarnings={setWarnings} />
        </div>
      </form>
      <ConfirmDialog
        open={open}
        onClose={() => setOpen(false)}
        title={`Connect ${here.label} to another primary?`}
        confirm="Update"
        {...(form.typed['force'] === true && { typed: here.word, danger: true })}
        act={async () => {
          const before = dr?.state;
          const answer = await form.send();
          awaitChange(
            answer.warnings[0] ?? 'This secondary is being connected to its primary.',
            ({ dr: now }) =>
              now !== undefined &&
              (now.mode !== 'secondary' ||
                now.last_error !== '' ||
                (now.state === 'stream-wals' && before !== undefined)),
            answer,
          );
          // That page shows the progress of the connection.
          go('/dr-secondary');
        }}
      >
        <WhichCluster here={here} />
        <p>
          {here.label} replicates from {primary === undefined ? 'that primary' : primary} from now on. Writes
          that exist only on {here.label} are kept as stranded writes.
        </p>
        {form.typed['force'] === true && (
          <Notice tone="danger" title={`All data of ${here.label} can be replaced.`}>
            <p>This happens when the token belongs to another replication set.</p>
          </Notice>
        )}
      </ConfirmDialog>
    </Card>
  );
}

/** The button that disconnects this secondary and leaves it idle, by sending an empty activation token. */
function ForgetPrimary({
  operationToken,
  onWarnings,
}: {
  readonly operationToken: string;
  readonly onWarnings: (lines: readonly string[]) => void;
}) {
  const { dr } = useCluster();
  const here = useThisCluster();
  const isIdle = dr?.role === 'idle' || dr?.role === 'replaced';
  return (
    <RoleButton
      label="Leave the primary"
      kind="secondary"
      why={isIdle ? 'This secondary has no primary.' : whyNoToken(operationToken)}
      title={(name) => `Disconnect ${name} from its primary?`}
      confirm="Leave"
      act={async () => {
        const body = { dr_operation_token: operationToken, token: '' };
        const answer = await call(sysReplicationDrSecondaryUpdatePrimary, 'update', body, { token: null });
        onWarnings(answer.warnings);
      }}
    >
      <p>
        {here.label} stops replicating from {servingLabel(dr?.serving, 'its primary')}. If that cluster is
        lost later, those writes are lost. {here.label} keeps its data and can be reconnected.
      </p>
    </RoleButton>
  );
}
