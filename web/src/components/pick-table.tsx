/** A table in which a person ticks rows. A long one shows a part at a time. */
import { type ReactNode, useState } from 'react';
import { Button } from './button.tsx';
import { CheckboxField } from './field.tsx';
import { Table } from './page.tsx';
import { numberText } from './time.ts';

export type PickRow = {
  readonly key: string;
  readonly label: string;
  /** The `td` elements behind the first. */
  readonly cells: ReactNode;
  /** There is nothing to do for it. */
  readonly isSettled?: boolean;
};

const ROWS_PER_PART = 200;

export function PickTable({
  label,
  columns,
  rows,
  picked,
  onPick,
}: {
  readonly label: string;
  readonly columns: readonly string[];
  readonly rows: readonly PickRow[];
  readonly picked: ReadonlySet<string>;
  readonly onPick: (picked: ReadonlySet<string>) => void;
}) {
  const [shown, setShown] = useState(ROWS_PER_PART);
  const pick = (key: string, ticked: boolean): void =>
    onPick(new Set(ticked ? [...picked, key] : [...picked].filter((other) => other !== key)));
  return (
    <>
      <Table label={label} columns={columns}>
        {rows.slice(0, shown).map((row) => (
          <tr key={row.key}>
            <td>
              {row.isSettled ? (
                <p className="muted">{row.label}</p>
              ) : (
                <CheckboxField
                  label={row.label}
                  checked={picked.has(row.key)}
                  onChange={(ticked) => pick(row.key, ticked)}
                />
              )}
            </td>
            {row.cells}
          </tr>
        ))}
      </Table>
      {rows.length > shown && (
        <Button onClick={() => setShown(2 * shown)}>Show more of the {numberText(rows.length)}</Button>
      )}
    </>
  );
}
