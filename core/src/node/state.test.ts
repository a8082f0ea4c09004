import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionError } from '../base/assert.ts';
import { assertTransition, type StateKind } from './state.ts';

/** A row is the state before, a column the state after, in the order of the rows. */
const LEGAL: { readonly [from in StateKind]: string } = {
  uninitialized: '.xx........',
  sealed: '.xx........',
  unsealing: '.x.xx......',
  standby: '...xx....x.',
  starting: '.....x..x..',
  serving: '.....xx..x.',
  'changing-role': '.......xx..',
  resuming: '.....x..x..',
  stopped: '.x.......x.',
  sealing: '.x........x',
  retired: '...........',
};
const KINDS = Object.keys(LEGAL) as readonly StateKind[];

test('every pair of node states is either a legal transition or fails the assertion', () => {
  for (const from of KINDS) {
    KINDS.forEach((to, column) => {
      const transition = () => assertTransition(from, to);
      if (LEGAL[from][column] === 'x') assert.doesNotThrow(transition, `${from} to ${to}`);
      else assert.throws(transition, AssertionError, `${from} to ${to}`);
    });
  }
});
