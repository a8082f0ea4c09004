/** The four guided operations: what each is for, and on which cluster it runs. */
import { WORKFLOWS, type Workflow } from '@holdfast/api/failover';
import type { DrStatus } from '../../cluster/facts.ts';
import { otherClusters } from '../../cluster/names.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { ButtonLink } from '../../components/button.tsx';
import { Card } from '../../components/page.tsx';
import { DrLayout } from '../replication/layout.tsx';
import { PURPOSES } from './purposes.ts';
import { SecondaryLinks } from './runs-elsewhere.tsx';

/** The descriptions for a warm standby, which supports only these two operations. */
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
  const { runsOn, noun } = PURPOSES[workflow];
  if (dr.mode === 'secondary' || (dr.role === 'fenced' && runsOn === 'former primary'))
    return <ButtonLink to={`/dr/${workflow}`}>Show the {noun} plan</ButtonLink>;
  const hasLinks = dr.role === 'primary' && runsOn === 'DR secondary' && otherClusters(dr).length > 0;
  return hasLinks ? <SecondaryLinks workflow={workflow} /> : <p className="help">Runs on a {runsOn}</p>;
}
