/** The failover readiness page: the overall result, the topology, and each check. */
import './dr.css';
import { useUnknownSince } from '../../cluster/use-cluster.ts';
import { Ago } from '../../components/ago.tsx';
import { Card, ErrorNotice } from '../../components/page.tsx';
import { ReplicationFrame } from '../replication/frame.tsx';
import { CHECK_STATE, CheckList } from './findings.tsx';
import { SafetyCard } from './safety.tsx';
import { TopologyCard } from './topology.tsx';
import { useReadiness } from './use-readiness.ts';

export default function Readiness() {
  const { data: verdict, error } = useReadiness();
  const isKnown = useUnknownSince() === undefined;
  return (
    <ReplicationFrame>
      {isKnown && <ErrorNotice error={error} title="The readiness cannot be read" />}
      {error === undefined && isKnown && (
        <section
          className={`verdict ${CHECK_STATE[verdict?.state ?? 'skipped'].tone}`}
          aria-label="Failover readiness"
        >
          <p>
            <strong>{verdict?.summary ?? 'Checking this cluster'}</strong>
          </p>
        </section>
      )}
      <TopologyCard />
      <SafetyCard />
      {verdict !== undefined && verdict.checks.length > 0 && (
        <Card
          title={error === undefined && isKnown ? 'Checks' : 'Last known checks'}
          actions={
            verdict.checked_at !== null && (
              <span className="help">
                Host checked <Ago time={verdict.checked_at} />
              </span>
            )
          }
        >
          <CheckList checks={verdict.checks} />
        </Card>
      )}
    </ReplicationFrame>
  );
}
