/**
 * The Manage page of a DR secondary: disable replication, repair it, and delete the operation token. Each action needs a DR
 * operation token.
 */
import type { Endpoint } from '@holdfast/api';
import {
  sysReplicationDrSecondaryDisable,
  sysReplicationDrSecondaryMerkleCheck,
  sysReplicationDrSecondaryOperationTokenDelete,
  sysReplicationDrSecondaryRecover,
  sysReplicationDrSecondaryReindex,
} from '@holdfast/api/endpoints/sys-replication';
import { useState } from 'react';
import { type ApiResponse, call } from '../../api/call.ts';
import { contactOf } from '../../cluster/contact.ts';
import { atStart, servingLabel } from '../../cluster/names.ts';
import { useCluster, useCommandAvailability, useThisCluster } from '../../cluster/use-cluster.ts';
import { refresh } from '../../cluster/watch.ts';
import { ActionRow, ActionsCard } from '../../components/action-row.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, Notice } from '../../components/page.tsx';
import { useNow } from '../../components/use-now.ts';
import { dropSecrets } from '../../session/secrets.ts';
import { BecomesCopy } from '../replication/becomes-copy.tsx';
import { RepairOutcome } from '../replication/merkle-report.tsx';
import { Repair } from '../replication/repair.tsx';
import { awaitDisabled, RoleButton } from '../replication/role-button.tsx';
import { dropAttempt } from './attempt-secrets.ts';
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
      <ActionsCard title="Role of this cluster">
        <DisableSecondary token={token} />
      </ActionsCard>
      <ActionsCard title="Repair">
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
      </ActionsCard>
    </>
  );
}

/** Disables replication on a secondary, which makes it independent. If its primary is alive, two clusters serve afterwards. */
function DisableSecondary({ token }: { readonly token: string }) {
  const { dr } = useCluster();
  const { whyNot, needsForce } = useCommandAvailability('disable-secondary');
  const here = useThisCluster().label;
  const now = useNow();
  if (dr === undefined) return null;
  const there = servingLabel(dr.serving, 'the primary');
  const { kind } = contactOf(dr, now);
  const isServed = kind === 'alive' || kind === 'revoked' || kind === 'replaced';
  return (
    <ActionRow
      title="Disable Replication"
      text="Makes this secondary a standalone cluster, which serves clients with the data and keys of the primary. To take over from a lost primary, promote it instead."
    >
      <RoleButton
        label="Disable replication"
        why={whyNot ?? whyNoToken(token)}
        title={(name) => `Make ${name} a standalone cluster?`}
        confirm="Disable replication"
        agree={isServed ? `Run ${here} alongside ${there}, with different data` : undefined}
        act={async () => {
          const body = { dr_operation_token: token, ...(needsForce !== undefined && { force: true }) };
          awaitDisabled(await call(sysReplicationDrSecondaryDisable, 'update', body, { token: null }));
        }}
      >
        {isServed && (
          <Notice tone="danger" title={`${atStart(there)} is the active primary of this replication set.`} />
        )}
        <ul>
          <li>
            {here} accepts writes with the tokens of the primary. They are not replicated to any other
            cluster.
          </li>
          <li>{atStart(there)} no longer has a replica here.</li>
          <li>{here} can rejoin the replication set only through a full sync, which replaces its data.</li>
        </ul>
        <BecomesCopy here={here} />
      </RoleButton>
    </ActionRow>
  );
}
