/** The verdict of this cluster in one sentence, and the guided acts that fit it now. */
import './dr.css';
import { sysReplicationDrVerdict } from '@holdfast/api/endpoints/sys-replication-failover';
import type { CheckName, Readiness, Workflow } from '@holdfast/api/failover';
import { useLocation } from 'wouter';
import { useAnswer } from '../../api/use-answer.ts';
import { contactOf } from '../../cluster/contact.ts';
import { shortLabel } from '../../cluster/names.ts';
import { useSeenServing } from '../../cluster/summary-store.ts';
import { useCluster, useThisCluster } from '../../cluster/use-cluster.ts';
import { useOutageTitle, useUnknownSince } from '../../cluster/use-outage.ts';
import { ButtonLink } from '../../components/button.tsx';
import { countedText } from '../../components/time.ts';
import type { Tone } from '../../components/tone.ts';
import { useNow } from '../../components/use-now.ts';
import { CHECK_STATE } from './findings.tsx';
import { applicableWorkflows, workflowTexts } from './workflows.ts';

const OF_THE_DATA: readonly CheckName[] = ['link', 'epoch', 'lag', 'seal'];

export function useVerdict() {
  return useAnswer<Readiness>(sysReplicationDrVerdict, {}, { token: null, everyMs: 2_000 });
}

export function VerdictBanner({ verdict: polled }: { readonly verdict: Readiness | undefined }) {
  const isOutage = useOutageTitle() !== undefined;
  // Readiness is polled separately from the status. A green answer during an outage predates it, so wait for the next one.
  const verdict = isOutage && polled !== undefined && toneOf(polled) === 'success' ? undefined : polled;
  const open = verdict?.checks.filter(({ state }) => state !== 'go').length ?? 0;
  const since = useUnknownSince();
  const here = useThisCluster().label;
  if (since !== undefined) {
    return (
      <section className="verdict danger" aria-label="Failover readiness">
        <p>
          <strong>
            The readiness of {here} is unknown since {since}.
          </strong>{' '}
          The page shows the last known values.
        </p>
      </section>
    );
  }
  const tone = verdict === undefined ? 'neutral' : toneOf(verdict);
  const [first = 'Checking this cluster', ...rest] = verdict?.summary.split(/(?<=\.) /) ?? [];
  return (
    <section className={`verdict ${tone}`} aria-label="Failover readiness">
      <p>
        <strong>{first}</strong> {rest.join(' ')}{' '}
        {open > 0 && `${countedText(open, 'check needs', 'checks need')} attention.`}
      </p>
      <div className="form-actions">
        <WorkflowLinks />
      </div>
    </section>
  );
}

/** Green says that a promotion would lose next to nothing. A missing drill does not change that. */
function toneOf({ can_take_over, state, checks }: Readiness): Tone {
  const isCurrent = checks.every((check) => check.state === 'go' || !OF_THE_DATA.includes(check.name));
  return can_take_over === true && isCurrent ? 'success' : CHECK_STATE[state].tone;
}

export function WorkflowLinks({ without }: { readonly without?: Workflow }) {
  const { dr } = useCluster();
  const here = useThisCluster().label;
  const now = useNow();
  // There the summary has the next step. A failover must not stand out even when that step has no button.
  const leads = useLocation()[0] !== '/dr-secondary';
  const isServed = useSeenServing();
  if (dr === undefined) return null;
  return applicableWorkflows(dr, contactOf(dr, now))
    .filter((verb) => verb !== without && !(isServed && verb === 'failover'))
    .map((verb, at) => (
      <ButtonLink
        key={verb}
        to={`/dr/${verb}`}
        kind={leads && at === 0 && verb !== 'switchover' ? 'primary' : 'secondary'}
      >
        {workflowTexts(verb, here, shortLabel(dr.serving, 'the primary')).title}
      </ButtonLink>
    ));
}
