import type { ReactNode } from 'react';

/** One row in a list of actions, with a sentence on what it does. */
export function ActionRow({
  title,
  text,
  children,
}: {
  readonly title: string;
  readonly text: string;
  readonly children: ReactNode;
}) {
  return (
    <div>
      <div>
        <h3>{title}</h3>
        <p className="help">{text}</p>
      </div>
      {children}
    </div>
  );
}
