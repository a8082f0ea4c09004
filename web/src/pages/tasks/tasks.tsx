/** The guided tasks. */
import { Empty, PageHeader } from '../../components/page.tsx';
import { TaskCards } from './task-cards.tsx';
import { useTasks } from './use-tasks.ts';

const GROUPS = [
  { title: 'Secrets for applications', rootOnly: undefined },
  { title: 'Replication and recovery', rootOnly: true },
] as const;

export default function Tasks() {
  const tasks = useTasks();
  return (
    <>
      <PageHeader title="Tasks">
        Each task proposes working values, and ends with the command that uses the result.
      </PageHeader>
      {tasks.length === 0 && (
        <Empty title="Your token cannot do any of the tasks">
          They create mounts, policies and roles, or change replication.
        </Empty>
      )}
      {GROUPS.filter(({ rootOnly }) => tasks.some((task) => task.rootOnly === rootOnly)).map(
        ({ title, rootOnly }) => (
          <section key={title} className="stack" aria-label={title}>
            <h2>{title}</h2>
            <TaskCards where={(task) => task.rootOnly === rootOnly} />
          </section>
        ),
      )}
    </>
  );
}
