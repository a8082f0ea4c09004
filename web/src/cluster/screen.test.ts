import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseDr, parseSeal } from './facts.ts';
import {
  endsSession,
  type Facts,
  HOME,
  type RouteScreen,
  redirectFor,
  retainedToken,
  type Screen,
  safeNext,
  screenFor,
} from './screen.ts';

const seal = (initialized: boolean, sealed: boolean) => parseSeal({ initialized, sealed });
const open = (dr: Record<string, unknown>): Facts => ({ seal: seal(true, false), dr: parseDr(dr) });

test('the state of the cluster decides what is shown, with and without a login', () => {
  const table: readonly (readonly [string, Facts, boolean, Screen])[] = [
    ['no answer yet', { seal: undefined, dr: undefined }, true, 'connecting'],
    ['new', { seal: seal(false, true), dr: undefined }, true, 'uninitialized'],
    ['sealed', { seal: seal(true, true), dr: undefined }, true, 'sealed'],
    [
      'sealed, as a secondary',
      { seal: seal(true, true), dr: parseDr({ mode: 'secondary' }) },
      true,
      'sealed',
    ],
    ['secondary', open({ mode: 'secondary', role: 'secondary' }), true, 'dr-secondary'],
    ['secondary while syncing', open({ mode: 'secondary', role: 'syncing' }), false, 'dr-secondary'],
    ['demoted', open({ mode: 'secondary', role: 'idle' }), true, 'dr-secondary'],
    ['fenced', open({ mode: 'primary', role: 'fenced' }), true, 'fenced'],
    ['primary', open({ mode: 'primary', role: 'primary' }), true, 'app'],
    ['primary, nobody logged in', open({ mode: 'primary', role: 'primary' }), false, 'login'],
    ['becoming a secondary', open({ mode: 'bootstrapping', role: 'bootstrapping' }), true, 'app'],
    ['alone', open({ mode: 'disabled' }), true, 'app'],
    ['alone, nobody logged in', open({ mode: 'disabled' }), false, 'login'],
    ['status switched off', { seal: seal(true, false), dr: undefined }, true, 'app'],
  ];
  for (const [what, facts, loggedIn, screen] of table) assert.equal(screenFor(facts, loggedIn), screen, what);
});

const SCREENS: readonly Screen[] = ['uninitialized', 'sealed', 'dr-secondary', 'fenced', 'login', 'app'];

test('a page of another screen is left, one of this screen is not', () => {
  for (const screen of SCREENS) {
    for (const owner of SCREENS) {
      const to = redirectFor(screen, owner, '/somewhere', undefined);
      if (screen === owner) assert.equal(to, undefined);
      else assert.equal(to?.split('?')[0], HOME[screen], `${screen} at a page of ${owner}`);
    }
  }
});

test('after login the visitor is where they wanted to be', () => {
  const wanted = '/replication/enable?mode=secondary';
  const to = redirectFor('login', 'app', wanted, undefined) ?? '';
  const next = new URLSearchParams(to.slice(to.indexOf('?'))).get('next') ?? undefined;
  assert.equal(redirectFor('app', 'login', '/login', next), wanted);
});

/** Returns where a browser that opened `link` is after the cluster has gone through `screens`. */
function arrival(link: string, owner: RouteScreen, ...screens: readonly Screen[]): string {
  let here = link;
  for (const screen of screens) {
    for (let steps = 0; ; steps++) {
      assert.ok(steps < 4, 'the redirects end');
      const { pathname, searchParams } = new URL(here, 'https://vault.example.com');
      const ownerHere = SCREENS.find((one) => HOME[one] === pathname) ?? owner;
      const to = redirectFor(screen, ownerHere, here, searchParams.get('next') ?? undefined);
      if (to === undefined) break;
      here = to;
    }
  }
  return here;
}

test('a link outlives an unseal, a promotion and a login', () => {
  const link = '/secrets/recover?namespace=team';
  assert.equal(
    arrival(link, 'app', 'sealed', 'fenced', 'dr-secondary', 'login', 'sealed', 'login', 'app'),
    link,
  );
  assert.equal(arrival('/dr/failover', 'unsealed', 'sealed', 'dr-secondary'), '/dr/failover');
  assert.equal(arrival('/dr-secondary/raft', 'dr-secondary', 'sealed', 'dr-secondary'), '/dr-secondary/raft');
});

test('a page of a former role, a login callback and a foreign address are not kept', () => {
  assert.equal(arrival('/dr-secondary/promote', 'dr-secondary', 'sealed', 'login'), '/login');
  assert.equal(arrival('/vault/auth/oidc/oidc/callback?code=c', 'login', 'sealed'), '/unseal');
  assert.equal(arrival('/unseal?next=//evil.example', 'sealed', 'dr-secondary'), '/dr-secondary');
});

test('an unknown page is a page of the app', () => {
  assert.equal(redirectFor('app', undefined, '/nowhere', undefined), undefined);
  assert.equal(redirectFor('sealed', undefined, '/nowhere', undefined), '/unseal?next=%2Fnowhere');
});

test('a link cannot lead to another host', () => {
  for (const next of [
    '//evil.example',
    '/\\evil.example',
    'https://evil.example',
    'javascript:alert(1)',
    '',
    '/a b',
  ]) {
    assert.equal(safeNext(next), undefined, next);
  }
  assert.equal(safeNext('/secrets/secret/a%20b?version=2'), '/secrets/secret/a%20b?version=2');
});

test('a session ends with the role it belonged to, but not at a missed response', () => {
  assert.deepEqual(SCREENS.filter(endsSession), ['uninitialized', 'sealed', 'dr-secondary']);
  assert.equal(endsSession('connecting'), false);
});

const stepsThatCarry = (token: string): readonly string[] =>
  SCREENS.flatMap((from) =>
    SCREENS.filter((to) => retainedToken(from, to, token)).map((to) => `${from} to ${to}`),
  );

test('only the step that an operation token was generated for leaves it in the browser', () => {
  assert.deepEqual(stepsThatCarry('hvs.operation'), ['fenced to dr-secondary']);
});

test('a batch token outlives a change of role, but neither a seal nor a logout', () => {
  const kept = stepsThatCarry('hvb.on-call');
  for (const step of [
    'app to dr-secondary',
    'app to fenced',
    'fenced to dr-secondary',
    'dr-secondary to login',
  ])
    assert.ok(kept.includes(step), step);
  assert.deepEqual(
    kept.filter((step) => /to (sealed|uninitialized)|app to login/.test(step)),
    [],
  );
});
