import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isRefusal } from '../../base/testing/refusal.ts';
import { COMMANDS, type Command, decide, isAllowed, mustAllow, type Role } from './role.ts';

const ROLES: readonly Role[] = [
  'disabled',
  'primary',
  'fenced',
  'secondary',
  'syncing',
  'idle',
  'replaced',
  'bootstrapping',
  'warm-standby',
];

/** The role afterwards, or the status of the refusal; by column as in ROLES. */
const EXPECTED: { readonly [command in Command]: readonly (Role | number)[] } = {
  //                           disabled         primary     fenced      secondary    syncing    idle         replaced     bootstrapping  warm-standby
  'enable-primary': ['primary', 400, 400, 400, 400, 400, 400, 400, 400],
  'secondary-token': [400, 'primary', 400, 400, 400, 400, 400, 400, 400],
  'revoke-secondary': [400, 'primary', 400, 400, 400, 400, 400, 400, 400],
  demote: [400, 'idle', 'idle', 400, 400, 400, 400, 400, 400],
  'disable-primary': [400, 'disabled', 400, 400, 400, 400, 400, 'disabled', 400],
  'generate-public-key': ['disabled', 400, 400, 'secondary', 'syncing', 'idle', 'replaced', 400, 400],
  'enable-secondary': ['bootstrapping', 400, 400, 400, 400, 400, 400, 400, 400],
  promote: [400, 400, 400, 'primary', 503, 'primary', 400, 503, 'primary'],
  'update-primary': [400, 400, 400, 'secondary', 'syncing', 'secondary', 'secondary', 400, 400],
  'disable-secondary': [400, 400, 400, 'disabled', 503, 'disabled', 400, 'disabled', 'disabled'],
  recover: [400, 'primary', 400, 'secondary', 'syncing', 'idle', 'replaced', 'bootstrapping', 'warm-standby'],
  reindex: ['disabled', 'primary', 'fenced', 'secondary', 400, 'idle', 'replaced', 400, 'warm-standby'],
  'merkle-check': [
    'disabled',
    'primary',
    'fenced',
    'secondary',
    'syncing',
    'idle',
    'replaced',
    400,
    'warm-standby',
  ],
  'generate-operation-token': [
    400,
    400,
    'fenced',
    'secondary',
    'syncing',
    'idle',
    'replaced',
    400,
    'warm-standby',
  ],
  restore: ['disabled', 'primary', 400, 400, 400, 400, 400, 400, 400],
};

test('every pair of role and command is decided as the table says', () => {
  for (const command of COMMANDS) {
    ROLES.forEach((role, column) => {
      const decision = decide(role, command);
      const found = isAllowed(decision) ? decision.to : decision.status;
      assert.equal(found, EXPECTED[command][column], `${command} while ${role}`);
    });
  }
});

test('data is replaced by a snapshot, or when a cluster without a role becomes a secondary', () => {
  const replacing = pairs().filter(([, , decision]) => isAllowed(decision) && decision.data === 'replace');
  assert.deepEqual(
    replacing.map(([role, command]) => [role, command]),
    [
      ['disabled', 'enable-secondary'],
      ['disabled', 'restore'],
      ['primary', 'restore'],
    ],
  );
});

test('every new writer opens a new epoch', () => {
  const opening = pairs(true).filter(([, , decision]) => isAllowed(decision) && decision.epoch === 'next');
  assert.deepEqual(
    opening.map(([role, command]) => `${command} while ${role}`),
    [
      'disable-primary while fenced',
      'promote while secondary',
      'promote while syncing',
      'promote while idle',
      'promote while replaced',
      'promote while warm-standby',
      'disable-secondary while secondary',
      'disable-secondary while syncing',
      'disable-secondary while idle',
      'disable-secondary while replaced',
      'disable-secondary while warm-standby',
    ],
  );
});

test('force overrides a partial sync and a replaced primary, but not a lack of usable data', () => {
  assert.equal(mustAllow('syncing', 'promote', true).to, 'primary');
  assert.throws(() => mustAllow('bootstrapping', 'promote', true), isRefusal(503, /no usable data/));
  for (const [role, command] of pairs()) {
    const isForcible =
      role === 'syncing' ||
      (role === 'replaced' && (command === 'promote' || command === 'disable-secondary')) ||
      (role === 'fenced' && command === 'disable-primary');
    if (isAllowed(decide(role, command)) || isForcible) continue;
    assert.equal(isAllowed(decide(role, command, true)), false, `${command} while ${role}`);
  }
});

test('the error texts that clients match on are exact', () => {
  const text = (role: Role, command: Command) => {
    const decision = decide(role, command);
    return isAllowed(decision) ? '' : decision.text;
  };
  assert.equal(text('primary', 'promote'), 'Not a DR secondary.');
  assert.equal(text('secondary', 'demote'), 'path disabled in replication DR secondary mode');
  assert.equal(
    text('syncing', 'promote'),
    'replication is still catching up, try again later or provide the "force" argument',
  );
});

function pairs(force = false): [Role, Command, ReturnType<typeof decide>][] {
  return COMMANDS.flatMap((command) =>
    ROLES.map((role): [Role, Command, ReturnType<typeof decide>] => [
      role,
      command,
      decide(role, command, force),
    ]),
  );
}
