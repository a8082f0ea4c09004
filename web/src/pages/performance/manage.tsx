/** The operations that change the performance role of this cluster, and those that repair replication. */
import {
  sysReplicationPerformancePrimaryDemote,
  sysReplicationPerformancePrimaryDisable,
  sysReplicationPerformanceSecondaryDisable,
} from '@holdfast/api/endpoints/sys-replication-performance';
import { useState } from 'react';
import { type ApiResponse, call } from '../../api/call.ts';
import type { EnabledPerformance } from '../../cluster/performance.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { Card, Warnings } from '../../components/page.tsx';
import { RepairCard } from '../replication/repair.tsx';
import { RoleButton } from '../replication/role-button.tsx';
import { PerformanceLayout } from './layout.tsx';
import { PromoteAction } from './promote.tsx';
import { awaitMode, useWhyNotWrite } from './role-change.ts';
import { UpdatePrimaryCard } from './update-primary.tsx';

export default function Manage() {
  const [answer, setAnswer] = useState<ApiResponse>();
  return (
    <PerformanceLayout>
      {(status) => (
        <>
          <Warnings lines={answer?.warnings ?? []} done />
          <Card title="Role of this cluster">
            <div className="actions-list">
              {status.mode === 'primary' && <DemoteAction />}
              {status.mode === 'secondary' && <PromoteAction status={status} />}
              <DisableAction mode={status.mode} />
            </div>
          </Card>
          {status.mode === 'secondary' && <UpdatePrimaryCard status={status} />}
          {status.mode !== 'bootstrapping' && <RepairCard type="performance" onAnswer={setAnswer} />}
        </>
      )}
    </PerformanceLayout>
  );
}

function DemoteAction() {
  const [endpoint] = sysReplicationPerformancePrimaryDemote;
  return (
    <ActionRow
      title="Demote"
      text="Makes this cluster a secondary without a primary. Do this before a planned promotion."
    >
      <RoleButton
        label="Demote cluster"
        why={useWhyNotWrite(endpoint)}
        title={(name) => `Demote ${name} to a secondary?`}
        confirm="Demote cluster"
        act={async () =>
          awaitMode('secondary', 'This cluster is being demoted.', await call(endpoint, 'update'))
        }
      >
        <p>
          No cluster of the set accepts shared writes until one is promoted. This cluster keeps its data and
          its tokens, and goes on serving reads and local mounts.
        </p>
      </RoleButton>
    </ActionRow>
  );
}

const DISABLING: Readonly<Record<EnabledPerformance['mode'], string>> = {
  primary:
    'Its secondaries can no longer connect, and refuse shared writes. Enabling replication again creates a new set, and joining that replaces the data of a secondary.',
  secondary:
    'It keeps its data and accepts all writes itself, so it diverges from the primary. Joining a set again replaces its data.',
  bootstrapping:
    'The data fetched so far is discarded, and the cluster keeps its current data. The activation token cannot be reused.',
};

function DisableAction({ mode }: Pick<EnabledPerformance, 'mode'>) {
  const [endpoint] =
    mode === 'primary' ? sysReplicationPerformancePrimaryDisable : sysReplicationPerformanceSecondaryDisable;
  return (
    <ActionRow title="Disable Replication" text="This cluster leaves the performance replication set.">
      <RoleButton
        label="Disable replication"
        why={useWhyNotWrite(endpoint)}
        title={(name) => `Disable performance replication on ${name}?`}
        confirm="Disable replication"
        act={async () =>
          awaitMode(
            'disabled',
            'Replication is being disabled on this cluster.',
            await call(endpoint, 'update'),
          )
        }
      >
        <p>{DISABLING[mode]}</p>
      </RoleButton>
    </ActionRow>
  );
}
