/** Keys and values as rows of a form. Pure. */

export type Pair = {
  /** Tells rows apart while they are edited. */
  readonly id: number;
  readonly key: string;
  readonly value: string;
  /** The value is written as JSON, as all but strings are. */
  readonly isJson?: boolean;
};

export type PairErrors = Readonly<Record<number, string>>;

/** Returns the rows for the fields of an object, and one empty row when there are none. */
export function pairsOf(fields: Readonly<Record<string, string>>): readonly Pair[] {
  const entries = Object.entries(fields);
  return (entries.length > 0 ? entries : [['', '']]).map(([key = '', value = ''], id) => ({
    id,
    key,
    value,
  }));
}

export function withNewPair(pairs: readonly Pair[]): readonly Pair[] {
  return [...pairs, { id: 1 + Math.max(-1, ...pairs.map((pair) => pair.id)), key: '', value: '' }];
}

/** Returns the errors by row. Completely empty rows are ignored. */
export function checkPairs(pairs: readonly Pair[]): PairErrors {
  const errors: Record<number, string> = {};
  const seen = new Set<string>();
  for (const pair of pairs) {
    if (pair.key === '') {
      if (pair.value !== '') errors[pair.id] = 'This value needs a key.';
    } else if (seen.has(pair.key)) errors[pair.id] = 'A row with this key already exists.';
    seen.add(pair.key);
  }
  return errors;
}

/** Returns the object that the rows represent. Call it only when `checkPairs` has found no error. */
export function objectOfPairs(pairs: readonly Pair[]): Readonly<Record<string, string>> {
  return Object.fromEntries(pairs.filter((pair) => pair.key !== '').map(({ key, value }) => [key, value]));
}

/** Whether two lists of rows are equal, ignoring empty rows. */
export function samePairs(a: readonly Pair[], b: readonly Pair[]): boolean {
  return contentOf(a) === contentOf(b);
}

function contentOf(pairs: readonly Pair[]): string {
  const filled = pairs.filter(({ key, value }) => key !== '' || value !== '');
  return JSON.stringify(filled.map(({ key, value, isJson = false }) => [key, value, isJson]));
}
