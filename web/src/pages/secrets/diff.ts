/** What differs between two versions of a secret. Pure. */
import type { Json } from '../../api/call.ts';
import { jsonText, sameJson } from '../../api/exact-json.ts';
import { hasInvisible, shownText } from './document.ts';

export type Change = 'added' | 'removed' | 'changed' | 'same';

export type Difference = {
  readonly key: string;
  readonly change: Change;
  /** Undefined where the key is not there. */
  readonly before: string | undefined;
  readonly after: string | undefined;
};

/** Every key of either document, sorted; what differs first. */
export function diffDocuments(before: Json, after: Json): readonly Difference[] {
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])].sort();
  const found = keys.map((key): Difference => {
    const [left, right] = [before, after].map((side) => (Object.hasOwn(side, key) ? side[key] : undefined));
    const change = changeOf(left, right);
    // JSON shows what differs between 1 and "1", or between two line endings.
    const isSubtle =
      change === 'changed' &&
      (visible(left) === visible(right) || [left, right].some((side) => hasInvisible(shownText(side))));
    const text = isSubtle ? escapedText : shownText;
    return {
      key,
      change,
      before: left === undefined ? undefined : text(left),
      after: right === undefined ? undefined : text(right),
    };
  });
  return [
    ...found.filter(({ change }) => change !== 'same'),
    ...found.filter(({ change }) => change === 'same'),
  ];
}

function changeOf(before: unknown, after: unknown): Change {
  if (before === undefined) return 'added';
  if (after === undefined) return 'removed';
  return sameJson(before, after) ? 'same' : 'changed';
}

function visible(value: unknown): string {
  return shownText(value)
    .normalize()
    .replace(/[\s\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}]/gu, '');
}

/** JSON in ASCII, in which no character is invisible or looks like another. */
export function escapedText(value: unknown): string {
  return jsonText(value).replace(
    /[^\n -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

export type LineDifference = { readonly line: string; readonly kind: 'gone' | 'come' | 'kept' };

/** Beyond this many pairs of lines, all old lines are shown as gone and all new ones as come. */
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
