/**
 * Histories that the generator finds too rarely. In most, a lost restriction cannot be applied as it was written, and the on-call
 * token asks for another write without it. Each runs alone, under the first seed of a group.
 */

import type { History, Step } from './steps.ts';

const FIRST_SEED = 2_000_000_000;
const SEED_STEP = 10;

const allow = (name: string, ...prefixes: string[]): Step => ({
  kind: 'write-policy',
  namespace: '',
  name,
  rules: prefixes.map((prefix) => ({ prefix, isDeny: false })),
});
const USER = { mount: 'auth/people/', name: 'a' } as const;
const TOKEN: Step = { kind: 'create-token', id: 5, namespace: '', policies: ['app'] };
const LOGIN = { kind: 'write-login', id: 5, ...USER, policies: ['app'] } as const;
const issuer = (id: number, name: string): Step => ({ kind: 'write', id, mount: 'ca/', name });
const DELETE_ISSUER: Step = { kind: 'delete', mount: 'ca/', name: 'a' };

const MOUNTS: readonly Step[] = [
  { kind: 'enable', id: 1, mount: 'one/', type: 'kv' },
  { kind: 'enable', id: 2, mount: 'two/', type: 'kv' },
  { kind: 'enable', id: 3, mount: USER.mount, type: 'userpass' },
  { kind: 'write', id: 4, mount: 'one/', name: 'a' },
];

const failover = (before: readonly Step[], lost: readonly Step[], prefix: string): readonly Step[] => [
  ...before,
  { kind: 'diverge', by: 'fail-over' },
  ...lost,
  { kind: 'fail-over' },
  { kind: 'rejoin' },
  { kind: 'put-back-prefix', prefix },
];

const SCRIPTS: readonly (readonly Step[])[] = [
  // A user is created after a path of its policy was swapped.
  failover([allow('app', 'one/')], [allow('app', 'two/'), LOGIN], 'auth/'),
  // A policy is widened to the path of a disabled mount.
  failover(
    [allow('app', 'two/'), TOKEN],
    [{ kind: 'disable', mount: 'one/' }, allow('app', 'two/', 'one/')],
    'sys/policies/',
  ),
  // A policy is widened after a user has got another in its place.
  failover(
    [allow('app', 'two/'), allow('admin', 'spare/'), LOGIN],
    [{ kind: 'set-policies', ...USER, policies: ['admin'] }, allow('app', 'two/', 'one/')],
    'sys/policies/',
  ),
  // A secret is written after the revocation of a token, which the restore is asked to revive.
  [
    allow('app', 'one/'),
    TOKEN,
    { kind: 'diverge', by: 'restore' },
    { kind: 'revoke-token', id: 5 },
    { kind: 'write', id: 6, mount: 'one/', name: 'b' },
    { kind: 'restore', revivesCredentials: true },
    { kind: 'put-back-prefix', prefix: 'one/' },
  ],
  // A password is changed after its auth method has moved to another tenant.
  failover(
    [allow('app', 'one/'), LOGIN, { kind: 'create-namespace', id: 6, namespace: 'bank/' }],
    [
      { kind: 'move', mount: USER.mount, to: `bank/${USER.mount}` },
      { ...LOGIN, id: 7, mount: `bank/${USER.mount}` },
    ],
    'one/',
  ),
  // A restore keeps a key whose mount was disabled before it. The mount then moves to where a token may use it.
  [
    allow('app', 'spare/'),
    TOKEN,
    { kind: 'enable', id: 6, mount: 'codes/', type: 'totp' },
    { kind: 'diverge', by: 'restore' },
    { kind: 'write', id: 7, mount: 'codes/', name: 'b' },
    { kind: 'disable', mount: 'codes/' },
    { kind: 'restore' },
    { kind: 'move', mount: 'codes/', to: 'spare/' },
    { kind: 'put-back-prefix', prefix: 'one/' },
  ],
  // A restore keeps an issuer whose mount was disabled before it, so its name is taken.
  [
    { kind: 'enable', id: 6, mount: 'ca/', type: 'pki' },
    { kind: 'diverge', by: 'restore' },
    issuer(7, 'a'),
    { kind: 'disable', mount: 'ca/' },
    { kind: 'restore' },
    issuer(8, 'a'),
    { kind: 'put-back-prefix', prefix: 'one/' },
  ],
  // A failover loses a new password, and the new primary disables its mount. A restore brings that back after the drop.
  [
    LOGIN,
    { kind: 'diverge', by: 'fail-over' },
    { ...LOGIN, id: 6 },
    { kind: 'fail-over' },
    { kind: 'disable', mount: USER.mount },
    { kind: 'rejoin' },
    { kind: 'drop' },
    { kind: 'restore-again' },
  ],
  // Another tenant creates a key in a mount that it was given, and the mount is disabled there.
  ...(['pki', 'totp', 'transit'] as const).map((type): readonly Step[] => [
    allow('app', 'keys/'),
    TOKEN,
    { kind: 'enable', id: 6, mount: 'keys/', type },
    { kind: 'create-namespace', id: 7, namespace: 'bank/' },
    { kind: 'diverge', by: 'restore' },
    { kind: 'move', mount: 'keys/', to: 'bank/keys/' },
    { kind: 'write', id: 8, mount: 'bank/keys/', name: 'a' },
    { kind: 'disable', mount: 'bank/keys/' },
    { kind: 'restore' },
    { kind: 'put-back-prefix', prefix: 'one/' },
  ]),
  // An issuer is replaced after the restore point, under its own name or another, or by one that is deleted too.
  ...[[issuer(8, 'a')], [issuer(8, 'b')], [issuer(8, 'a'), DELETE_ISSUER]].flatMap((replacement) =>
    [false, true].map((revivesCredentials): readonly Step[] => [
      allow('app', 'ca/'),
      TOKEN,
      { kind: 'enable', id: 6, mount: 'ca/', type: 'pki' },
      issuer(7, 'a'),
      { kind: 'diverge', by: 'restore' },
      DELETE_ISSUER,
      ...replacement,
      { kind: 'restore', ...(revivesCredentials && { revivesCredentials }) },
      { kind: 'put-back-prefix', prefix: 'one/' },
    ]),
  ),
];

/** By seed. */
export const SCRIPTED: ReadonlyMap<number, History> = new Map(
  SCRIPTS.map((steps, at) => {
    const seed = FIRST_SEED + at * SEED_STEP;
    return [seed, { seed, home: '', steps: [...MOUNTS, ...steps] }];
  }),
);
