import { TaskCards } from '../tasks/task-cards.tsx';
import { useTasks } from '../tasks/use-tasks.ts';

export default function TaskSection() {
  if (useTasks().length === 0) return null;
  return (
    <section className="stack" aria-labelledby="common-tasks">
      <h2 id="common-tasks">Common tasks</h2>
      <TaskCards />
    </section>
  );
}
