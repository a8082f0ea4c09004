import type { ReactNode } from 'react';
import { Card } from './page.tsx';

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

/** A card that holds only action rows. */
export function ActionsCard({ title, children }: { readonly title: string; readonly children: ReactNode }) {
  return (
    <Card title={title}>
      <div className="actions-list">{children}</div>
    </Card>
  );
}
