import { useUnknownSince } from '../../cluster/use-outage.ts';
import { Ago } from '../../components/ago.tsx';
import { Card, ErrorNotice } from '../../components/page.tsx';
import { ReplicationFrame } from '../replication/frame.tsx';
import { CheckList } from './findings.tsx';
import { SafetyCard } from './safety.tsx';
import { TopologyCard } from './topology.tsx';
import { useVerdict, VerdictBanner } from './verdict.tsx';

export default function Readiness() {
  const { data: verdict, error } = useVerdict();
  const isKnown = useUnknownSince() === undefined;
  return (
    <ReplicationFrame>
      {isKnown && <ErrorNotice error={error} title="The readiness cannot be read" />}
      {(error === undefined || !isKnown) && <VerdictBanner verdict={verdict} />}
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
