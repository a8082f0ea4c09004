/**
 * Shows the two write safety mechanisms, on a cluster that uses either: the write lease, and synchronous mode, in which a write
 * waits until secondaries have stored it. An operator can suspend them, so that the primary accepts writes without its
 * secondaries.
 */

import type { DurabilityStatus, StatusFields, WriteLeaseStatus } from '@holdfast/api/dr-status';
import {
  sysReplicationDrSafetyResume,
  sysReplicationDrSafetySuspend,
} from '@holdfast/api/endpoints/sys-replication-safety';
import { sysReplicationDrStatus } from '@holdfast/api/endpoints/sys-replication-status';
import { call } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { useTypedRead } from '../../api/use-typed-read.ts';
import type { StatusLabel } from '../../cluster/labels.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, Notice } from '../../components/page.tsx';
import { countedText, listText, msText, utcText } from '../../components/time.ts';
import { RoleButton } from '../replication/role-button.tsx';
import { type Finding, Findings } from './findings.tsx';

const STATES: Readonly<Record<WriteLeaseStatus['state'] | DurabilityStatus['state'], StatusLabel>> = {
  held: { text: 'Held', tone: 'success' },
  ok: { text: 'On', tone: 'success' },
  lapsed: { text: 'Expired', tone: 'danger' },
  blocked: { text: 'Blocked', tone: 'danger' },
  unneeded: { text: 'Idle', tone: 'neutral' },
  suspended: { text: 'Paused', tone: 'warning' },
};

export function SafetyCard() {
  const { screen, dr } = useCluster();
  const { data = {}, again } = useTypedRead<Partial<StatusFields>>(
    sysReplicationDrStatus,
    {},
    { token: null, everyMs: 2_000 },
  );
  const { write_lease: lease, durability, safety_suspended: suspended, promotion_wait_ms: waitMs } = data;
  const findings = [
    ...(lease ? [leaseFinding(lease, dr?.auto_failover?.mode === 'on')] : []),
    ...(durability ? [durabilityFinding(durability)] : []),
    ...(waitMs ? [promotionWaitFinding(waitMs)] : []),
  ];
  if (findings.length === 0) return null;
  const refuses = lease?.state === 'lapsed' || durability?.state === 'blocked';
  return (
    <Card title="Write safety">
      {refuses && (
        <Notice
          tone="danger"
          title="This cluster refuses writes that need its secondaries."
          runbook="requests-fail"
        >
          Bring a secondary back, or suspend write safety.
        </Notice>
      )}
      {suspended?.lease_only && (
        <Notice tone="warning" title="The write lease is suspended.">
          This cluster was promoted without the witness at {utcText(suspended.time)}. Repair the witness.
        </Notice>
      )}
      {suspended && !suspended.lease_only && (
        <Notice
          tone="warning"
          title={`${suspended.partial ? 'Selected mounts accept' : 'This cluster accepts'} writes without the secondaries.`}
        >
          {suspended.reason === 'operator' ? 'An operator' : 'Its promotion'} suspended write safety at{' '}
          {utcText(suspended.time)}. It resumes when the secondaries have caught up.
          {suspended.partial && ' The other mounts stay synchronous.'}
        </Notice>
      )}
      <Findings findings={findings} />
      {screen === 'app' && (refuses || suspended) && (
        <div className="form-actions">
          {refuses && <SuspendResumeButton isSuspended={false} onDone={again} />}
          {suspended && <SuspendResumeButton isSuspended onDone={again} />}
        </div>
      )}
    </Card>
  );
}

function secondaries(count: number): string {
  return countedText(count, 'secondary', 'secondaries');
}

function leaseFinding(
  { state, require_secondaries, ttl_ms, granted_by }: WriteLeaseStatus,
  hasWitness: boolean,
): Finding {
  const isRenewed = hasWitness && state === 'held' && granted_by.length < require_secondaries;
  const reason = `Writes stop after ${msText(ttl_ms)} without a lease renewal from ${secondaries(require_secondaries)}${hasWitness ? ' or the witness' : ''}. Granted by: ${isRenewed ? 'the witness' : listText(granted_by) || 'none'}.`;
  return { state: STATES[state], title: 'Write lease', reason };
}

function durabilityFinding({
  state,
  default: level,
  required_secondaries,
  following,
}: DurabilityStatus): Finding {
  const reason = `${level.startsWith('remote') ? 'Writes' : 'Writes to synchronous mounts'} wait until ${secondaries(required_secondaries)} stored them on disk. In sync: ${listText(following) || 'none'}.`;
  return { state: STATES[state], title: 'Synchronous mode', reason };
}

function promotionWaitFinding(waitMs: number): Finding {
  return {
    state: STATES.held,
    title: 'Write lease',
    reason: `A promotion now would wait ${msText(waitMs)} for the primary's write lease to expire.`,
  };
}

function SuspendResumeButton({
  isSuspended,
  onDone,
}: {
  readonly isSuspended: boolean;
  readonly onDone: () => void;
}) {
  const endpoint = isSuspended ? sysReplicationDrSafetyResume : sysReplicationDrSafetySuspend;
  const action = {
    why: useDenial(`sys/${endpoint.path}`, 'update', 'sudo'),
    act: () => call(endpoint, 'update').then(onDone),
  };
  return isSuspended ? (
    <ActionButton {...action} label="Resume write safety" title="Resume write safety now?" confirm="Resume">
      <p>This cluster then refuses writes until enough secondaries are in sync.</p>
    </ActionButton>
  ) : (
    <RoleButton
      {...action}
      label="Suspend write safety"
      title={(here) => `Let ${here} accept writes without its secondaries?`}
      confirm="Suspend"
      agree="I have checked that no secondary was promoted"
    >
      <p>
        New writes then exist only on this cluster. If a secondary was promoted, both clusters accept writes
        (split brain).
      </p>
    </RoleButton>
  );
}
