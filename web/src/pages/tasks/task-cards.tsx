/** The grid of the tasks that the token can do. */
import './tasks.css';
import { Link } from 'wouter';
import type { Task } from './catalog.ts';
import { useTasks } from './use-tasks.ts';

/** @param only leaves out the tasks that it refuses. */
export function TaskCards({ only = () => true }: { readonly only?: (task: Task) => boolean }) {
  const tasks = useTasks().filter(only);
  if (tasks.length === 0) return null;
  return (
    <ul className="task-cards">
      {tasks.map(({ to, title, text, icon: Icon }) => (
        <li key={to}>
          <span className="task-icon">
            <Icon />
          </span>
          <Link href={to}>{title}</Link>
          <p>{text}</p>
        </li>
      ))}
    </ul>
  );
}
