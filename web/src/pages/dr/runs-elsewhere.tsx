/** Shown when a guided operation is opened on the primary. It says on which cluster the operation runs, and links to that cluster. */
import type { Plan, Workflow } from '@holdfast/api/failover';
import { otherClusters } from '../../cluster/names.ts';
import { useCluster, useThisCluster } from '../../cluster/use-cluster.ts';
import { Notice } from '../../components/page.tsx';
import { UiLink } from '../../components/ui-link.tsx';
import { PURPOSES } from './purposes.ts';
import { workflowTexts } from './workflows.ts';

export function RunsElsewhere({ plan: { verb: workflow, summary } }: { readonly plan: Plan }) {
  const { noun, text, runsOn, runbook } = PURPOSES[workflow];
  const here = useThisCluster().label;
  const hasSecondary = otherClusters(useCluster().dr).length > 0;
  return (
    <Notice title={`A ${noun} runs on the ${runsOn}.`} runbook={runbook}>
      <p>{text}</p>
      <p>{summary}</p>
      {runsOn === 'former primary' ? null : hasSecondary ? (
        <SecondaryLinks workflow={workflow} />
      ) : (
        <p>
          {here} knows the address of no DR secondary. Open this page on yours, or add one under Secondaries.
        </p>
      )}
    </Notice>
  );
}

export function SecondaryLinks({ workflow }: { readonly workflow: Workflow }) {
  const { dr } = useCluster();
  const here = useThisCluster().label;
  return (
    <div className="stack tight">
      {otherClusters(dr).map(({ label, apiAddress }) => (
        <UiLink key={label} address={apiAddress} page={`dr/${workflow}`}>
          {workflowTexts(workflow, label, here).title}
        </UiLink>
      ))}
    </div>
  );
}
