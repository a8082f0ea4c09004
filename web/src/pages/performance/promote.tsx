/** Promotion of a performance secondary, with its readiness and the possible loss. */
import { sysReplicationPerformanceSecondaryPromote } from '@holdfast/api/endpoints/sys-replication-performance';
import type { PerformanceSecondaryStatus } from '@holdfast/api/performance-status';
import { useState } from 'react';
import { call } from '../../api/call.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { TextField } from '../../components/field.tsx';
import { ErrorNotice, Notice } from '../../components/page.tsx';
import { CHECK_STATE, CheckList } from '../dr/findings.tsx';
import { RoleButton } from '../replication/role-button.tsx';
import { useReadiness } from './readiness.tsx';
import { awaitMode, useWhyNotWrite } from './role-change.ts';

const [PROMOTE] = sysReplicationPerformanceSecondaryPromote;

export function PromoteAction({ status }: { readonly status: PerformanceSecondaryStatus }) {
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
