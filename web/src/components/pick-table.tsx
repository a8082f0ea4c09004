/** A table with selectable rows. A long one is paginated. */
import { type ReactNode, useState } from 'react';
import { CheckboxField } from './field.tsx';
import { pageRange } from './filter.ts';
import { Table } from './page.tsx';
import { Pager } from './pager.tsx';

export type PickRow = {
  readonly key: string;
  readonly label: string;
  /** The `td` elements after the first. */
  readonly cells: ReactNode;
  /** The row needs no action, so it has no checkbox. */
  readonly isSettled?: boolean;
};

const ROWS_PER_PAGE = 200;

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
  const [page, setPage] = useState(1);
  const range = pageRange(page, rows.length, ROWS_PER_PAGE);
  const pick = (key: string, ticked: boolean): void =>
    onPick(new Set(ticked ? [...picked, key] : [...picked].filter((other) => other !== key)));
  return (
    <>
      <Table label={label} columns={columns}>
        {rows.slice(range.start, range.end).map((row) => (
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
      <Pager label={label} range={range} total={rows.length} onPage={setPage} />
    </>
  );
}
