import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionError } from '../../base/assert.ts';
import { assertTransition, type ElectionStateKind } from './state.ts';

/** A row is the state before, a column the state after, in the order of the rows. */
const LEGAL: { readonly [from in ElectionStateKind]: string } = {
  standby: '.x.x.',
  'taking-over': '..x.x',
  active: '....x',
  initializing: '....x',
  'stepping-down': 'x....',
};
const KINDS = Object.keys(LEGAL) as readonly ElectionStateKind[];

test('every pair of HA states is either a legal transition or fails the assertion', () => {
  for (const from of KINDS) {
    KINDS.forEach((to, column) => {
      const transition = () => assertTransition(from, to);
      if (LEGAL[from][column] === 'x') assert.doesNotThrow(transition, `${from} to ${to}`);
      else assert.throws(transition, AssertionError, `${from} to ${to}`);
    });
  }
});
