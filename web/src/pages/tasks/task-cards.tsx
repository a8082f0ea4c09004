/** The grid of the tasks that the token can do. */
import './tasks.css';
import { Link } from 'wouter';
import type { Task } from './catalog.ts';
import { useTasks } from './use-tasks.ts';

/** `where` filters the tasks. */
export function TaskCards({ where = () => true }: { readonly where?: (task: Task) => boolean }) {
  const tasks = useTasks().filter(where);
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
