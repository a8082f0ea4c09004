/** The rest of what an operation token authorises. */

import type { Endpoint } from '@holdfast/api';
import {
  sysReplicationDrSecondaryMerkleCheck,
  sysReplicationDrSecondaryOperationTokenDelete,
  sysReplicationDrSecondaryRecover,
  sysReplicationDrSecondaryReindex,
} from '@holdfast/api/endpoints/sys-replication';
import { type ReactNode, useState } from 'react';
import { type Answer, call } from '../../api/call.ts';
import { useWhyNot } from '../../cluster/use-cluster.ts';
import { refresh } from '../../cluster/watch.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, Warnings } from '../../components/page.tsx';
import { dropSecrets } from '../../session/secrets.ts';
import { parseCheckReport } from '../replication/check-report.ts';
import { MerkleReport } from '../replication/merkle-report.tsx';
import { dropAttempt } from './attempt-secrets.ts';
import { DisableSecondary } from './disable-secondary.tsx';
import { OperationTokenField, useOperationToken } from './operation-token-field.tsx';

type Action = {
  readonly endpoint: Endpoint;
  /** Its name in the status, or nothing when it is always allowed. */
  readonly command?: string;
  readonly title: string;
  readonly text: string;
  readonly label: string;
  readonly question: string;
  readonly confirm: string;
  readonly children: ReactNode;
  readonly danger?: true;
};

const REPAIRS: readonly Action[] = [
  {
    endpoint: sysReplicationDrSecondaryRecover,
    command: 'recover',
    title: 'Recover',
    text: 'Restarts replication, and brings back no data. Closes the replication connection and opens it again.',
    label: 'Recover',
    question: 'Begin recovery?',
    confirm: 'Recover',
    children: (
      <p>
        Are you sure you want to initiate cluster recovery? This only restarts replication, and changes no
        data. This cluster reconnects and catches up automatically.
      </p>
    ),
  },
  {
    endpoint: sysReplicationDrSecondaryReindex,
    command: 'reindex',
    title: 'Reindex',
    text: 'Rebuilds the Merkle tree from the stored data.',
    label: 'Reindex',
    question: 'Begin reindex?',
    confirm: 'Reindex',
    children: <p>Are you sure you want to initiate cluster reindex? Its progress shows under Details.</p>,
  },
  {
    endpoint: sysReplicationDrSecondaryMerkleCheck,
    command: 'merkle-check',
    title: 'Check',
    text: 'Compares the Merkle tree with the stored data and lists the differences.',
    label: 'Check the index',
    question: 'Check the index?',
    confirm: 'Check',
    children: <p>It reads all stored data and changes none.</p>,
  },
  {
    endpoint: sysReplicationDrSecondaryOperationTokenDelete,
    title: 'Delete the operation token',
    text: 'It never expires. Delete it when the operation is done.',
    label: 'Delete token',
    question: 'Delete the operation token?',
    confirm: 'Delete',
    danger: true,
    children: <p>Key holders must generate a new one for the next operation.</p>,
  },
];

export function ManageSecondary() {
  const [token, setToken] = useOperationToken();
  const [answer, setAnswer] = useState<Answer | undefined>();
  const run = async (action: Action): Promise<void> => {
    const body = { dr_operation_token: token };
    setAnswer(undefined);
    setAnswer(await call(action.endpoint, 'update', body, { token: null }));
    if (action.endpoint === sysReplicationDrSecondaryOperationTokenDelete) {
      dropAttempt();
      dropSecrets('operation-token');
      setToken('');
    }
    await refresh();
  };
  return (
    <>
      <Warnings
        lines={answer?.warnings ?? []}
        done={answer !== undefined && parseCheckReport(answer.data) === undefined}
      />
      {answer !== undefined && <MerkleReport answer={answer} />}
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
          {REPAIRS.map((action) => (
            <Entry key={action.title} action={action} token={token} run={run} />
          ))}
        </div>
      </Card>
    </>
  );
}

function Entry({
  action,
  token,
  run,
}: {
  readonly action: Action;
  readonly token: string;
  readonly run: (action: Action) => Promise<void>;
}) {
  const whyNot = useWhyNot(action.command ?? '');
  return (
    <ActionRow title={action.title} text={action.text}>
      <ActionButton
        label={action.label}
        kind={action.danger === true ? 'danger' : 'secondary'}
        why={whyNot ?? (token === '' ? 'A DR operation token is required.' : undefined)}
        title={action.question}
        confirm={action.confirm}
        {...(action.danger === true && { danger: true })}
        act={() => run(action)}
      >
        {action.children}
      </ActionButton>
    </ActionRow>
  );
}
