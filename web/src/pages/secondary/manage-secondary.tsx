/**
 * The Manage page of a DR secondary: disable replication, repair it, and delete the operation token. Each action needs a DR
 * operation token.
 */

import type { Endpoint } from '@holdfast/api';
import {
  sysReplicationDrSecondaryMerkleCheck,
  sysReplicationDrSecondaryOperationTokenDelete,
  sysReplicationDrSecondaryRecover,
  sysReplicationDrSecondaryReindex,
} from '@holdfast/api/endpoints/sys-replication';
import { useState } from 'react';
import { type ApiResponse, call } from '../../api/call.ts';
import { refresh } from '../../cluster/watch.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Card } from '../../components/page.tsx';
import { dropSecrets } from '../../session/secrets.ts';
import { RepairOutcome } from '../replication/merkle-report.tsx';
import { Repair } from '../replication/repair.tsx';
import { dropAttempt } from './attempt-secrets.ts';
import { DisableSecondary } from './disable-secondary.tsx';
import { OperationTokenField, useOperationToken, whyNoToken } from './operation-token-field.tsx';

export default function ManageSecondary() {
  const [token, setToken] = useOperationToken();
  const [answer, setAnswer] = useState<ApiResponse | undefined>();
  const propsFor = (endpoint: Endpoint) => ({
    why: whyNoToken(token),
    act: async () => {
      setAnswer(undefined);
      setAnswer(await call(endpoint, 'update', { dr_operation_token: token }, { token: null }));
      if (endpoint === sysReplicationDrSecondaryOperationTokenDelete) {
        dropAttempt();
        dropSecrets('operation-token');
        setToken('');
      }
      await refresh();
    },
  });
  return (
    <>
      <RepairOutcome answer={answer} />
      <Card title="Authorization">
        <OperationTokenField value={token} onChange={setToken} />
      </Card>
      <Card title="Role of this cluster">
        <div className="actions-list">
          <DisableSecondary token={token} />
        </div>
      </Card>
      <Card title="Repair">
        <div className="actions-list">
          <Repair command="recover" {...propsFor(sysReplicationDrSecondaryRecover)} />
          <Repair command="reindex" {...propsFor(sysReplicationDrSecondaryReindex)} />
          <Repair command="merkle-check" {...propsFor(sysReplicationDrSecondaryMerkleCheck)} />
          <ActionRow
            title="Delete the operation token"
            text="It never expires. Delete it when the operation is done."
          >
            <ActionButton
              {...propsFor(sysReplicationDrSecondaryOperationTokenDelete)}
              label="Delete token"
              title="Delete the operation token?"
              confirm="Delete"
              danger
            >
              <p>Key holders must generate a new one for the next operation.</p>
            </ActionButton>
          </ActionRow>
        </div>
      </Card>
    </>
  );
}
