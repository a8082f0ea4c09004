/** Compares two texts line by line, for the Web UI and the command line. */

/** A line that was removed (`gone`), added (`come`) or unchanged (`kept`). */
export type LineDifference = { readonly line: string; readonly kind: 'gone' | 'come' | 'kept' };

/** Beyond this many pairs of lines, all old lines are shown as removed and all new ones as added. */
const LINE_PAIRS_MAX = 1_000_000;

/** The lines of both texts in one list, by their longest common subsequence. */
export function diffLines(before: string, after: string): readonly LineDifference[] {
  const left = before.split('\n');
  const right = after.split('\n');
  if (left.length * right.length > LINE_PAIRS_MAX) return [...as('gone', left), ...as('come', right)];
  const width = right.length + 1;
  /** Length of the longest common part of left from row on and right from column on, row by row. */
  const common = new Uint32Array((left.length + 1) * width);
  const at = (row: number, column: number): number => common[row * width + column] ?? 0;
  for (let row = left.length - 1; row >= 0; row--) {
    for (let column = right.length - 1; column >= 0; column--) {
      common[row * width + column] =
        left[row] === right[column]
          ? at(row + 1, column + 1) + 1
          : Math.max(at(row + 1, column), at(row, column + 1));
    }
  }
  const lines: LineDifference[] = [];
  let row = 0;
  let column = 0;
  while (row < left.length || column < right.length) {
    const old = left[row];
    const fresh = right[column];
    if (old !== undefined && old === fresh) {
      lines.push({ line: old, kind: 'kept' });
      row++;
      column++;
    } else if (old !== undefined && (fresh === undefined || at(row + 1, column) >= at(row, column + 1))) {
      lines.push({ line: old, kind: 'gone' });
      row++;
    } else {
      lines.push({ line: fresh ?? '', kind: 'come' });
      column++;
    }
  }
  return lines;
}

function as(kind: LineDifference['kind'], lines: readonly string[]): readonly LineDifference[] {
  return lines.map((line) => ({ line, kind }));
}
