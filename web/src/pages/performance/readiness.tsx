/** The readiness checks of performance replication. */
import { sysReplicationPerformanceVerdict } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import type { PerformanceReadiness } from '@holdfast/api/performance-readiness';
import { useTypedRead } from '../../api/use-typed-read.ts';
import { Card, ErrorNotice, Loading, Tag } from '../../components/page.tsx';
import { CHECK_STATE, CheckList } from '../dr/findings.tsx';

/** `data` is undefined while the readiness cannot be read: an old response must not pass for the current one. */
export function useReadiness() {
  const reading = useTypedRead<PerformanceReadiness>(
    sysReplicationPerformanceVerdict,
    {},
    { token: null, everyMs: 2_000 },
  );
  return reading.error === undefined ? reading : { ...reading, data: undefined };
}

export function ReadinessCard({ title }: { readonly title: string }) {
  const { data, error, loading } = useReadiness();
  const state = data && CHECK_STATE[data.state];
  return (
    <Card title={title} actions={state && <Tag tone={state.tone}>{state.text}</Tag>}>
      {loading && <Loading what="Running the checks" />}
      <ErrorNotice error={error} title="The readiness cannot be read" />
      {data && (
        <>
          <p>{data.summary}</p>
          <CheckList checks={data.checks} />
        </>
      )}
    </Card>
  );
}
