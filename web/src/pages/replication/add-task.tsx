/** The entry of "Add a DR secondary" and "Add a region": enables the primary if needed, then leads to the form. */
import { Redirect, useLocation } from 'wouter';
import { useCluster } from '../../cluster/use-cluster.ts';
import { PageHeader } from '../../components/page.tsx';
import { AddSteps } from './add-steps.tsx';
import { EnablePrimary } from './enable-form.tsx';

const CRUMBS = [{ to: '/tasks', label: 'Tasks' }];

const TASKS = {
  dr: {
    title: 'Add a DR secondary',
    lead: 'A DR secondary keeps a live copy of this cluster, and can take over when this cluster is lost.',
    next: '/replication/dr/secondaries/add',
  },
  performance: {
    title: 'Add a region',
    lead: 'A performance secondary serves reads and logins in another region. A filter decides which mounts it receives.',
    next: '/replication/performance/secondaries/add?propose=filter',
  },
} as const;

export default function AddTask() {
  const [path] = useLocation();
  const type = path.startsWith('/tasks/region') ? 'performance' : 'dr';
  const { title, lead, next } = TASKS[type];
  if (useCluster()[type]?.mode !== 'disabled') return <Redirect to={next} replace />;
  return (
    <>
      <PageHeader title={title} crumbs={CRUMBS}>
        {lead} You need a second cluster that is initialized and unsealed. Its data will be replaced.
      </PageHeader>
      <AddSteps
        current={1}
        content={{
          1: (
            <>
              <p>This cluster keeps its data and tokens. Requests may pause briefly.</p>
              <EnablePrimary key={type} type={type} />
            </>
          ),
        }}
      />
    </>
  );
}
