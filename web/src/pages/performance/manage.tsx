/** The operations that change the performance role of this cluster, and those that repair replication. */
import {
  sysReplicationPerformancePrimaryDemote,
  sysReplicationPerformancePrimaryDisable,
  sysReplicationPerformanceSecondaryDisable,
  sysReplicationPerformanceSecondaryPromote,
} from '@holdfast/api/endpoints/sys-replication-performance';
import type { PerformanceSecondaryStatus } from '@holdfast/api/performance-status';
import { useState } from 'react';
import { type ApiResponse, call } from '../../api/call.ts';
import type { EnabledPerformance } from '../../cluster/performance.ts';
import { ActionRow, ActionsCard } from '../../components/action-row.tsx';
import { TextField } from '../../components/field.tsx';
import { ErrorNotice, Notice, Warnings } from '../../components/page.tsx';
import { CHECK_STATE, CheckList } from '../dr/findings.tsx';
import { RepairCard } from '../replication/repair.tsx';
import { RoleButton } from '../replication/role-button.tsx';
import { PerformanceLayout } from './layout.tsx';
import { useReadiness } from './readiness.tsx';
import { awaitMode, useWhyNotWrite } from './role-change.ts';
import { UpdatePrimaryCard } from './update-primary.tsx';

const [PROMOTE] = sysReplicationPerformanceSecondaryPromote;

/** Promotion of a performance secondary, with its readiness and the possible loss. */
function PromoteAction({ status }: { readonly status: PerformanceSecondaryStatus }) {
  const { data: readiness, error, loading } = useReadiness();
  const [address, setAddress] = useState('');
  const force = readiness?.can_take_over === false;
  const consents = [
    force && 'Force the promotion despite the failed checks',
    status.connection_state === 'ready' && 'Fence the running primary, which then refuses shared writes',
  ].filter((consent) => consent !== false);
  const promote = async (): Promise<void> => {
    const answer = await call(PROMOTE, 'update', { primary_cluster_addr: address.trim(), force });
    awaitMode('primary', 'This cluster is being promoted.', answer);
  };
  return (
    <ActionRow title="Promote" text="Makes this cluster the primary of its replication set.">
      <RoleButton
        label="Promote cluster"
        why={useWhyNotWrite(PROMOTE)}
        blocked={loading ? 'The readiness checks are running.' : undefined}
        title={(name) => `Promote ${name}?`}
        confirm="Promote cluster"
        agree={consents.join('. ') || undefined}
        act={promote}
      >
        <ErrorNotice error={error} title="The readiness cannot be read" />
        {readiness && (
          <>
            <Notice
              tone={CHECK_STATE[readiness.state].tone}
              title={force ? 'This promotion needs force.' : 'This cluster can be promoted.'}
            >
              {readiness.loss}
            </Notice>
            <CheckList checks={readiness.checks.filter(({ state }) => state !== 'go')} />
          </>
        )}
        {force && <p>Force overrides the failed checks. Shared writes that this cluster lacks are lost.</p>}
        <p>Every other cluster then needs a new activation token and Update primary. None is wiped.</p>
        <TextField
          label="Primary cluster address"
          optional
          value={address}
          onChange={setAddress}
          help="Where secondaries reach this cluster, if that is not its cluster_addr."
        />
      </RoleButton>
    </ActionRow>
  );
}

export default function Manage() {
  const [answer, setAnswer] = useState<ApiResponse>();
  return (
    <PerformanceLayout>
      {(status) => (
        <>
          <Warnings lines={answer?.warnings ?? []} done />
          <ActionsCard title="Role of this cluster">
            {status.mode === 'primary' && <DemoteAction />}
            {status.mode === 'secondary' && <PromoteAction status={status} />}
            <DisableAction mode={status.mode} />
          </ActionsCard>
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
