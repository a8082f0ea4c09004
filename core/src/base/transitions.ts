/** The legal transitions of a state machine, as a table. */
import { assert } from './assert.ts';

/** Creates a function that asserts that `table` lists `to` among the successors of `from`. */
export function legalTransitions<Kind extends string>(
  machine: string,
  table: { readonly [from in Kind]: readonly Kind[] },
): (from: Kind, to: Kind) => void {
  return (from, to) =>
    assert(table[from].includes(to), `illegal ${machine} transition from ${from} to ${to}`);
}
