/** A table with one row for each item of a list. */
import type { Key, ReactNode } from 'react';
import { Filtered } from './filtered.tsx';
import { Table } from './page.tsx';

/** One row: its React `key`, and each cell under the title of its column. */
export type Cells = { readonly key: Key; readonly [title: string]: ReactNode };

type Props<T> = {
  readonly label: string;
  readonly items: readonly T[];
  /** The text of an item that a filter matches. With it, a long table gets a filter and pages. */
  readonly text?: (item: T) => string;
  /** Prefix of the filter's parameters in the address, for a page with several lists. */
  readonly scope?: string;
  readonly rowClass?: string;
  readonly children: (item: T) => Cells;
};

/** Renders nothing for an empty list. */
export function ItemTable<T>({ label, items, text, scope = '', rowClass, children: cellsOf }: Props<T>) {
  if (items.length === 0) return null;
  const table = (shown: readonly T[]) => {
    const rows = shown.map(cellsOf);
    const titles = Object.keys(rows[0] ?? {}).filter((title) => title !== 'key');
    return (
      <Table label={label} columns={titles}>
        {rows.map((row) => (
          <tr key={row.key} className={rowClass}>
            {titles.map((title) => (
              <td key={title}>{row[title]}</td>
            ))}
          </tr>
        ))}
      </Table>
    );
  };
  return text === undefined ? table(items) : <Filtered {...{ label, items, text, scope }}>{table}</Filtered>;
}
