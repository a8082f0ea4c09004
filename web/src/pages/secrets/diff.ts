/** Computes the differences between two versions of a secret. Pure. */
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
