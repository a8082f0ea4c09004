/** The bar above the values of a secret, in the viewer and in the editor. */
import './value-table.css';
import { Eye, EyeOff } from 'lucide-react';
import type { ReactNode } from 'react';
import { Button } from '../../components/button.tsx';
import { Segments } from '../../components/segments.tsx';

export type View = 'Rows' | 'JSON';

export function ValueTools({
  view,
  onView,
  shown,
  onShown,
  children,
}: {
  readonly view: View;
  readonly onView: (view: View) => void;
  readonly shown: boolean;
  readonly onShown: (shown: boolean) => void;
  readonly children: ReactNode;
}) {
  return (
    <div className="value-tools">
      <Segments value={view} options={['Rows', 'JSON']} onChange={onView} />
      <Button kind="quiet" onClick={() => onShown(!shown)}>
        {shown ? <EyeOff /> : <Eye />}
        {shown ? 'Hide all values' : 'Show all values'}
      </Button>
      {children}
    </div>
  );
}
