/** The keys of a secret with their values, one line each, masked until they are asked for. */
import './value-table.css';
import { Copy, Eye, EyeOff } from 'lucide-react';
import { useState } from 'react';
import { Button } from '../../components/button.tsx';
import { CopyButton } from '../../components/copy.tsx';
import { shownText, unseenIn } from './document.ts';

export function ValueTable({
  document,
  shown,
}: {
  readonly document: Readonly<Record<string, unknown>>;
  /** Whether all values are revealed. Each row can also be toggled, until this changes. */
  readonly shown: boolean;
}) {
  return (
    <table className="secret-values">
      <thead>
        <tr>
          <th scope="col">Key</th>
          <th scope="col">Value</th>
          <th scope="col">
            <span className="visually-hidden">Actions</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {Object.entries(document).map(([name, value]) => (
          <ValueRow key={`${shown} ${name}`} name={name} value={value} startShown={shown} />
        ))}
      </tbody>
    </table>
  );
}

function ValueRow({
  name,
  value,
  startShown,
}: {
  readonly name: string;
  readonly value: unknown;
  readonly startShown: boolean;
}) {
  const [shown, setShown] = useState(startShown);
  const text = shownText(value);
  const unseen = shown && unseenIn(value);
  const verb = shown ? 'Hide' : 'Show';
  return (
    <tr>
      <td className="secret-key">{name}</td>
      <td>
        {shown ? (
          value === '' ? (
            <span className="muted">Empty</span>
          ) : (
            <code className="secret-text">{text}</code>
          )
        ) : (
          <span className="secret-text masked">
            <span aria-hidden="true">••••••••</span>
            <span className="visually-hidden">hidden</span>
          </span>
        )}
        {unseen && <p className="help">This value {unseen}.</p>}
      </td>
      <td className="value-actions">
        <Button kind="quiet" aria-label={`${verb} ${name}`} title={verb} onClick={() => setShown(!shown)}>
          {shown ? <EyeOff /> : <Eye />}
        </Button>
        <CopyButton
          text={text}
          kind="quiet"
          copied="Copied!"
          secret
          label={
            <span title="Copy">
              <Copy />
              <span className="visually-hidden">Copy {name}</span>
            </span>
          }
        />
      </td>
    </tr>
  );
}
