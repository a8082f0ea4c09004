/** A result that replaces its form. It takes the focus, which would otherwise be lost with the form's button. */
import './tools.css';
import { type ReactNode, useEffect, useRef } from 'react';
import { Card } from '../../components/page.tsx';

export function Result({ title, children }: { readonly title: string; readonly children: ReactNode }) {
  const frame = useRef<HTMLDivElement>(null);
  useEffect(() => frame.current?.focus(), []);
  return (
    <div className="tool-result" ref={frame} tabIndex={-1}>
      <Card title={title}>{children}</Card>
    </div>
  );
}
