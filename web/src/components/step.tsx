/** One numbered step of a task. */
import './step.css';
import { Check } from 'lucide-react';
import { type ReactNode, useId } from 'react';

export function Step({
  number,
  title,
  state = 'current',
  children,
}: {
  readonly number: number;
  readonly title: string;
  readonly state?: 'done' | 'current' | 'later';
  readonly children?: ReactNode;
}) {
  const id = useId();
  return (
    <section className={`card task-step ${state}`} aria-labelledby={id}>
      <div className="task-step-head">
        <span className="task-step-number">
          {state === 'done' ? <Check /> : number}
          {state === 'done' && <span className="visually-hidden">Step {number} is done</span>}
        </span>
        <h2 id={id}>{title}</h2>
      </div>
      {children}
    </section>
  );
}
