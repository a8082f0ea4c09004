/** The way into the Replication area: the status of the type that is enabled, or else the choice of one. */

import { sysReplicationDrStranded } from '@holdfast/api/endpoints/sys-replication';
import { Link } from 'wouter';
import { useRead } from '../../api/use-read.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Card, Notice, PageHeader, Tag } from '../../components/page.tsx';
import { countedText } from '../../components/time.ts';
import { enableAreas, REPLICATION_TYPES, sudoArea } from '../../replication-pages.ts';
import { useOffered } from '../../shell/use-offered.ts';
import PerformanceDetails from '../performance/details.tsx';
import Details from './details.tsx';
import { EnableForm, useChosenType } from './enable-form.tsx';
import { parseSets } from './stranded.ts';
import { isEnabled } from './types.ts';

export default function Replication() {
  const { dr, performance } = useCluster();
  if (isEnabled(dr)) return <Details />;
  return isEnabled(performance) ? <PerformanceDetails /> : <Choice />;
}

function Choice() {
  const { dr, redacted } = useCluster();
  const mayEnable = useOffered()({ needs: REPLICATION_TYPES.flatMap(enableAreas) });
  const chosen = useChosenType();
  // Read the stranded sets directly. They remain after the cluster has left its replication set, but its status no longer counts
  // them.
  const { answer } = useRead(sysReplicationDrStranded, {}, { when: dr?.mode === 'disabled' });
  const stranded = answer === undefined ? 0 : parseSets(answer.data).length;
  return (
    <>
      <PageHeader title="Replication">
        Replication streams the writes of a primary cluster to other clusters.
      </PageHeader>
      {dr?.mode === 'unsupported' && (
        <Notice tone="warning" title="Replication unsupported">
          The storage of this cluster does not support replication.
        </Notice>
      )}
      {redacted && <Notice tone="warning" title="The replication status is disabled on this listener." />}
      <div className="grid even">
        <Card title="Disaster Recovery" actions={!redacted && <Tag>Not enabled</Tag>}>
          <p>
            Protects against the loss of a whole cluster. A secondary serves no clients until it is promoted.
            Existing tokens stay valid after a failover.
          </p>
          {stranded > 0 && (
            <p>
              This cluster still has stranded writes from an earlier replication set:{' '}
              <Link href="/replication/dr/recovery">{countedText(stranded, 'stranded set')}</Link>.
            </p>
          )}
          <div className="form-actions">
            <ButtonLink
              to="/replication/enable"
              needs={enableAreas('dr')}
              kind={chosen === undefined ? 'primary' : 'secondary'}
            >
              Enable
            </ButtonLink>
            <ButtonLink
              to="/replication/enable?mode=warm-standby"
              needs={sudoArea('dr', 'update', 'source/enable')}
            >
              Warm standby for Vault
            </ButtonLink>
            <ButtonLink to="/dr/history" kind="quiet">
              History
            </ButtonLink>
          </div>
        </Card>
        <Card title="Performance" actions={!redacted && <Tag>Not enabled</Tag>}>
          <p>
            Serves clients in several regions. A secondary has its own tokens and leases. A mount filter keeps
            secrets from leaving their region.
          </p>
          <div className="form-actions">
            <ButtonLink to="/replication/enable?type=performance" needs={enableAreas('performance')}>
              Set up
            </ButtonLink>
          </div>
        </Card>
      </div>
      {dr?.mode === 'disabled' && mayEnable && <EnableForm type={chosen} />}
    </>
  );
}
