import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Command, mustAllow, type Role } from './role.ts';

const ROLES: readonly Role[] = ['disabled', 'primary', 'fenced', 'secondary', 'bootstrapping'];

/** The mode afterwards, or the refusal; by column as in ROLES. */
const EXPECTED: Record<Command, readonly (string | RegExp)[]> = {
  'enable-primary': ['primary', /already/, /use promote/, /use promote/, /use promote/],
  'enable-secondary': ['bootstrapping', /demote/, /follow another/, /follow another/, /initial data/],
  demote: [/as a primary/, 'secondary', 'secondary', /as a primary/, /as a primary/],
  promote: [/as a secondary$/, /as a secondary$/, 'primary', 'primary', /initial data/],
  'update-primary': [/as a secondary$/, /as a secondary$/, 'secondary', 'secondary', /initial data/],
  'disable-primary': [/on this cluster/, 'disabled', 'disabled', /as a primary/, /as a primary/],
  'disable-secondary': [/on this cluster/, /as a secondary$/, 'disabled', 'disabled', 'disabled'],
};

test('every pair of role and command is allowed or refused with its reason', () => {
  for (const command of Object.keys(EXPECTED) as Command[]) {
    for (const [column, role] of ROLES.entries()) {
      const expected = EXPECTED[command][column];
      const pair = `${command} while ${role}`;
      if (expected instanceof RegExp) assert.throws(() => mustAllow(role, command), expected, pair);
      else assert.equal(mustAllow(role, command), expected, pair);
    }
  }
});
