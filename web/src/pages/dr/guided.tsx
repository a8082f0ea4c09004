/**
 * The guided page for a failover, switchover, failback or rejoin (`follow`). It has four steps: check the other clusters,
 * authorize, review the possible data loss, and confirm. The server plans the operation, records its progress and resumes it
 * after an interruption; the page only shows the plan and sends one command. It stays open while the cluster's role changes, and
 * ends at the report. `there` is the display name of the other cluster.
 */
import './dr.css';
import type { Endpoint } from '@holdfast/api';
import {
  sysReplicationDrFailback,
  sysReplicationDrFailover,
  sysReplicationDrFollow,
  sysReplicationDrSwitchover,
} from '@holdfast/api/endpoints/sys-replication-failover';
import { type CheckName, type Plan, type Report, WORKFLOWS, type Workflow } from '@holdfast/api/failover';
import { withSighting } from '@holdfast/api/who-serves';
import { useEffect, useRef, useState } from 'react';
import { Link } from 'wouter';
import { call, type Json } from '../../api/call.ts';
import { hasStatus } from '../../api/server-error.ts';
import { dataOf, useTypedRead } from '../../api/use-typed-read.ts';
import { NO_FENCING } from '../../cluster/labels.ts';
import { usePeerProbe } from '../../cluster/lookout.ts';
import { clusterLabel } from '../../cluster/names.ts';
import { useCluster, useThisCluster } from '../../cluster/use-cluster.ts';
import { useWhoServes } from '../../cluster/use-who-serves.ts';
import { refresh } from '../../cluster/watch.ts';
import { ButtonLink } from '../../components/button.tsx';
import { ManualLink } from '../../components/manual-link.tsx';
import { Card, ErrorNotice, Loading, Notice, Tag } from '../../components/page.tsx';
import { useNow } from '../../components/use-now.ts';
import { useGo } from '../../leaving/use-go.ts';
import { isBatchToken } from '../../session/secrets.ts';
import { useSecret } from '../../session/use-store.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { NotFound } from '../not-found.tsx';
import { ReplicationFrame } from '../replication/frame.tsx';
import { useSuccessor } from '../replication/leave-primary.tsx';
import { NotEnabled } from '../replication/not-enabled.tsx';
import { Lines, RoleButton } from '../replication/role-button.tsx';
import { AdmissionFields, admissionFields, NO_ADMISSION } from './admission.tsx';
import { Authorise } from './authorise.tsx';
import { takeoverText } from './auto-failover/words.ts';
import { ClusterStates, FailoverWarnings } from './cluster-states.tsx';
import {
  ALL_STATES_UNKNOWN,
  confirmationText,
  type FailoverWarning,
  failoverWarnings,
  unknownStateWarnings,
} from './failover-warnings.ts';
import { CheckList, StepList } from './findings.tsx';
import { LostRekeyCard } from './lost-rekey.tsx';
import { PURPOSES } from './purposes.ts';
import { RunsElsewhere } from './runs-elsewhere.tsx';
import { TopologyCard } from './topology.tsx';
import { useReports } from './use-reports.ts';
import { WithoutWitness, WitnessWarning } from './without-witness.tsx';
import { type WorkflowTexts, workflowTexts } from './workflows.ts';

const ENDPOINTS: Readonly<Record<Workflow, Endpoint>> = {
  failover: sysReplicationDrFailover,
  switchover: sysReplicationDrSwitchover,
  failback: sysReplicationDrFailback,
  follow: sysReplicationDrFollow,
};

/**
 * The readiness checks that are not listed in step 3. The link and the lag are already shown in steps 1 and 3, and it is too late
 * for a drill.
 */
const OMITTED_CHECKS: readonly CheckName[] = ['link', 'lag', 'drill'];

export default function Guided() {
  const { tab } = useRouteParams();
  const verb = WORKFLOWS.find((name) => name === tab);
  const mode = useCluster().dr?.mode;
  if (verb === undefined) return <NotFound />;
  if (mode !== 'disabled' && mode !== 'unsupported') return <WorkflowPage key={verb} verb={verb} />;
  return (
    <ReplicationFrame>
      <NotEnabled type="dr" />
    </ReplicationFrame>
  );
}

function WorkflowPage({ verb }: { readonly verb: Workflow }) {
  const [running, setRunning] = useState(false);
  const {
    data: plan,
    error,
    loading,
  } = useTypedRead<Plan>(ENDPOINTS[verb], {}, { token: null, everyMs: 1_000, when: !running });
  const [waiting, setWaiting] = useState<string>();
  const isWarmStandby = useCluster().dr?.source !== undefined;
  const isPrimary = useCluster().dr?.role === 'primary';
  const isShown = useRef(false);
  useEffect(() => {
    isShown.current = true;
    return () => {
      isShown.current = false;
    };
  }, []);
  const go = useGo();
  const successor = useSuccessor();
  const other = plan?.other ?? successor;
  const there = other ? clusterLabel(other) : 'the primary';
  const words = workflowTexts(verb, useThisCluster().label, there, isWarmStandby);
  const run = async (fields: Json): Promise<void> => {
    setRunning(true);
    try {
      // During a long catch-up the server responds with `waiting` at intervals, and the request is repeated.
      for (;;) {
        const { state, summary } = dataOf<Report>(
          await call(ENDPOINTS[verb], 'update', fields, { token: null }),
        );
        if (state !== 'waiting') break;
        if (!isWarmStandby) continue;
        // Stop once the page is closed. An unattended cut-over would promote this warm standby when its Vault or OpenBao source
        // next restarts.
        if (!isShown.current) return;
        setWaiting(summary);
      }
      await refresh();
      go('/dr/reports');
    } finally {
      setRunning(false);
      setWaiting(undefined);
    }
  };
  const isOpen = plan?.possible === 'yes' || plan?.possible === 'force';
  return (
    <ReplicationFrame title={isPrimary && !isOpen ? PURPOSES[verb].title : words.title}>
      {isOpen && (
        <p className="lead">
          {words.lead} <ManualLink runbook={PURPOSES[verb].runbook} />
        </p>
      )}
      {(verb === 'follow' || verb === 'failback') && <LostRekeyCard />}
      {loading && <Loading what="Loading the plan" />}
      {!running && <ErrorNotice error={error} title="The plan cannot be read" />}
      {plan !== undefined &&
        (isOpen ? (
          <Steps {...{ plan, words, there, running, waiting, run }} />
        ) : (
          <NotRunnable plan={plan} isPrimary={isPrimary} />
        ))}
    </ReplicationFrame>
  );
}

function NotRunnable({ plan, isPrimary }: { readonly plan: Plan; readonly isPrimary: boolean }) {
  return (
    <>
      {isPrimary ? (
        <RunsElsewhere plan={plan} />
      ) : (
        <Notice
          tone={plan.possible === 'done' ? 'success' : 'warning'}
          title={plan.summary}
          runbook={PURPOSES[plan.verb].runbook}
        >
          {plan.obstacles
            .filter((line) => !plan.summary.includes(line))
            .map((line) => (
              <p key={line}>{line}</p>
            ))}
        </Notice>
      )}
      <div className="form-actions">
        <ButtonLink to="/dr/operations">Compare the operations</ButtonLink>
      </div>
      <TopologyCard />
    </>
  );
}

type StepsProps = {
  readonly plan: Plan;
  readonly words: WorkflowTexts;
  readonly there: string;
  readonly running: boolean;
  /** What the cut-over of a warm standby waits for. */
  readonly waiting: string | undefined;
  readonly run: (fields: Json) => Promise<void>;
};

function Steps(props: StepsProps) {
  const { plan, words, there } = props;
  const who = useWhoServes();
  const now = useNow();
  const token = useSecret('operation-token');
  const [typed, setTyped] = useState(NO_ADMISSION);
  // A rejoin also needs a token of the current primary. A batch token is valid there too, so reuse it unless the user has typed
  // another.
  const admission = typed.token === '' && isBatchToken(token) ? { ...typed, token } : typed;
  const isFailover = plan.verb === 'failover';
  const isWarmStandby = useCluster().dr?.source !== undefined;
  const { auto_failover: autoFailover } = useCluster().dr ?? {};
  const own = usePeerProbe(plan.verb !== 'switchover');
  const seen =
    who.data && who.error === undefined
      ? { ...who.data, clusters: who.data.clusters.map((one) => withSighting(one, own?.clusters)) }
      : undefined;
  const doubts =
    isFailover && seen !== undefined
      ? [...failoverWarnings(seen, now, isWarmStandby), ...unknownStateWarnings(seen, plan.other?.cluster_id)]
      : [];
  if (isFailover && seen === undefined && !who.loading) doubts.push(ALL_STATES_UNKNOWN);
  const needsAdmission = plan.needs.includes('primary_token');
  // A dry run needs the same authorisation as the command.
  const dryRun = useTypedRead(
    ENDPOINTS[plan.verb],
    { dr_operation_token: token, dry_run: true },
    { token: null, operation: 'update', when: Boolean(token) && !props.running },
  );
  const isRefused = hasStatus(dryRun.error, 403);
  const missingAuth =
    !token || isRefused
      ? `Step 2 needs ${isRefused ? 'another' : 'a'} token, or the key holders.`
      : needsAdmission && admission.token === ''
        ? `Step 2 needs a token of ${there}.`
        : undefined;
  return (
    <div className="guided">
      {isFailover && autoFailover?.armed && (
        <Notice title="Automatic failover is armed.">{takeoverText(autoFailover)}</Notice>
      )}
      <Card title={words.question}>
        {who.loading && <Loading what="Querying the other clusters" />}
        <ErrorNotice error={who.error} title="The other clusters were not queried" />
        <FailoverWarnings doubts={doubts} />
        {seen !== undefined && <ClusterStates who={seen} />}
        {isFailover && doubts.length === 0 && (
          <p className="help">
            This cluster cannot tell an outage from a network partition, so open the link to {there} in your
            own browser.{' '}
            {isWarmStandby
              ? NO_FENCING
              : autoFailover?.mode === 'on' && !plan.needs.includes('without_witness')
                ? `If ${there} is still serving, the witness stops its writes before the promotion.`
                : `If ${there} is still serving, it keeps accepting writes until it learns of the failover (split brain).`}
          </p>
        )}
        {doubts.length > 0 && <Link href="/dr/operations">Compare the operations</Link>}
      </Card>
      <Card
        title="Authorize"
        actions={
          missingAuth === undefined && dryRun.answer !== undefined && <Tag tone="success">Token accepted</Tag>
        }
      >
        {!token && <p className="help">With the on-call token, you need no key shares.</p>}
        <Authorise />
        {needsAdmission && token && (
          <details className="more" open={!isBatchToken(token)}>
            <summary>
              {isBatchToken(token) ? `Use another token on ${there}` : `Authorize on ${there} too`}
            </summary>
            <div className="stack">
              <AdmissionFields there={there} value={typed} onChange={setTyped} />
            </div>
          </details>
        )}
        {isRefused ? (
          <Notice tone="danger" live title="This cluster refuses the token." runbook="the-on-call-token">
            It requires its own DR operation token, or an orphan batch token whose policy grants the{' '}
            {plan.verb}.
          </Notice>
        ) : (
          <ErrorNotice error={dryRun.error} title="The token was not checked" />
        )}
      </Card>
      <Loss plan={plan} />
      <ConfirmStep
        {...props}
        doubts={doubts}
        why={who.loading ? 'The other clusters have not responded yet.' : missingAuth}
        fields={{ dr_operation_token: token, ...(needsAdmission && admissionFields(admission)) }}
      />
    </div>
  );
}

function Loss({ plan: { verb, loss, verdict } }: { readonly plan: Plan }) {
  // Show the readiness only for a failover or switchover. Before a rejoin or failback it would only say that this cluster cannot
  // take over yet.
  const takesOverNow = verb === 'failover' || verb === 'switchover';
  return (
    <Card
      title="Possible data loss (RPO)"
      actions={takesOverNow && <Link href="/dr">All {verdict.checks.length} checks</Link>}
    >
      <p>
        {takesOverNow && <strong className="block">{verdict.summary}</strong>}
        {loss}
      </p>
      {takesOverNow && (
        <CheckList
          checks={verdict.checks.filter(
            ({ name, state }) => state !== 'go' && !OMITTED_CHECKS.includes(name),
          )}
        />
      )}
    </Card>
  );
}

function ConfirmStep({
  plan,
  words,
  running,
  waiting,
  run,
  doubts,
  why: missingAuth,
  fields,
}: StepsProps & {
  readonly doubts: readonly FailoverWarning[];
  readonly why: string | undefined;
  readonly fields: Json;
}) {
  const force = plan.possible === 'force';
  const [isOverridden, setOverridden] = useState(false);
  const lacksWitness = plan.needs.includes('without_witness');
  const withoutWitness = lacksWitness && isOverridden;
  const why =
    missingAuth ??
    (lacksWitness && !isOverridden ? 'Restore the witness, or choose to promote without it.' : undefined);
  const label =
    plan.resumes === null
      ? `${words.order}${force ? ' by force' : ''}`
      : `Continue the ${PURPOSES[plan.verb].noun}`;
  const agree = confirmationText(plan, doubts);
  const objections = force && (
    <Notice tone="danger" title="Force overrides these blockers:">
      <Lines lines={plan.obstacles} />
      <p>
        Writes that this cluster lacks can be lost. If another cluster still serves, both accept writes until
        they reach each other (split brain).
      </p>
    </Notice>
  );
  return (
    <Card title={words.order}>
      {objections}
      {plan.resumes !== null && (
        <Notice tone="warning" title={`This ${PURPOSES[plan.verb].noun} was started and has not finished.`}>
          <p>
            It resumes where it stopped. Its <Link href="/dr/reports">report</Link> shows why it stopped.
          </p>
        </Notice>
      )}
      <StepList steps={plan.steps} />
      {lacksWitness && <WithoutWitness checked={isOverridden} onChange={setOverridden} />}
      <div className="form-actions">
        <RoleButton
          label={label}
          kind={
            agree !== undefined || withoutWitness ? 'danger' : why === undefined ? 'primary' : 'secondary'
          }
          why={why}
          title={() => `${words.order}?`}
          confirm={label}
          agree={agree}
          // Name the cluster in the request. If a load balancer routes this address to another cluster by now, that one rejects
          // it.
          act={() =>
            run({
              ...fields,
              cluster: plan.cluster.cluster_name,
              force,
              ...(withoutWitness && { without_witness: true }),
            })
          }
        >
          {running ? (
            <Journal plan={plan} waiting={waiting} />
          ) : (
            <>
              <FailoverWarnings doubts={doubts} />
              {objections}
              {withoutWitness && <WitnessWarning />}
              <p>{plan.summary}</p>
              <p>{plan.loss}</p>
            </>
          )}
        </RoleButton>
      </div>
    </Card>
  );
}

function Journal({ plan, waiting }: Pick<StepsProps, 'plan' | 'waiting'>) {
  const latest = useReports(500).data?.reports[0];
  const steps = latest?.verb === plan.verb && latest.finished === null ? latest.steps : plan.steps;
  return (
    <>
      <StepList steps={steps} />
      {waiting !== undefined && (
        <Notice tone="warning" live title={waiting}>
          The promotion follows by itself. To give up, close this tab and leave the source running.
        </Notice>
      )}
    </>
  );
}
