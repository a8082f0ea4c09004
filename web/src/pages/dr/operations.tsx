/** The four guided operations: what each is for, and on which cluster it runs. */
import { WORKFLOWS, type Workflow } from '@holdfast/api/failover';
import { contactOf } from '../../cluster/contact.ts';
import type { DrStatus } from '../../cluster/facts.ts';
import { otherClusters, shortLabel } from '../../cluster/names.ts';
import { useThisCluster } from '../../cluster/use-cluster.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ButtonLink } from '../../components/button.tsx';
import { Card } from '../../components/page.tsx';
import { useNow } from '../../components/use-now.ts';
import { DrLayout } from '../replication/layout.tsx';
import { PURPOSES } from './purposes.ts';
import { SecondaryLinks } from './runs-elsewhere.tsx';
import { applicableWorkflows, workflowTexts } from './workflows.ts';

/** Nothing else applies to it. */
const OF_WARM_STANDBY: Readonly<Partial<Record<Workflow, string>>> = {
  failover: 'The source is lost. Promotes this cluster; writes after its last snapshot are missing.',
  switchover:
    'The planned cut-over. Takes a last snapshot, waits until you stop the source, and promotes this cluster.',
};

export default function Operations() {
  return (
    <DrLayout>
      {(dr) => (
        <Card title="Guided operations">
          <p className="help">Each shows its plan and the possible data loss before it changes anything.</p>
          <div className="actions-list">
            {WORKFLOWS.filter((workflow) => !dr.source || workflow in OF_WARM_STANDBY).map((workflow) => (
              <ActionRow
                key={workflow}
                title={PURPOSES[workflow].title}
                text={(dr.source && OF_WARM_STANDBY[workflow]) ?? PURPOSES[workflow].text}
              >
                <Start workflow={workflow} dr={dr} />
              </ActionRow>
            ))}
          </div>
        </Card>
      )}
    </DrLayout>
  );
}

function Start({ workflow, dr }: { readonly workflow: Workflow; readonly dr: DrStatus }) {
  const here = useThisCluster().label;
  const rank = applicableWorkflows(dr, contactOf(dr, useNow())).indexOf(workflow);
  const { runsOn } = PURPOSES[workflow];
  if (rank >= 0) {
    return (
      <ButtonLink to={`/dr/${workflow}`} kind={rank === 0 ? 'primary' : 'secondary'}>
        {workflowTexts(workflow, here, shortLabel(dr.serving, 'the primary')).title}
      </ButtonLink>
    );
  }
  if (dr.mode === 'secondary') {
    return (
      <ButtonLink to={`/dr/${workflow}`} kind="quiet">
        Show the {PURPOSES[workflow].noun} plan
      </ButtonLink>
    );
  }
  const hasLinks = dr.role === 'primary' && runsOn === 'DR secondary' && otherClusters(dr).length > 0;
  return hasLinks ? <SecondaryLinks workflow={workflow} /> : <p className="help">Runs on a {runsOn}</p>;
}
