import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Recovery } from '@holdfast/api/recovery';
import { run } from '../../run.ts';
import { fakeServer } from '../../testing/fake-server.ts';
import { pretendedHost } from '../../testing/pretended-host.ts';

const NONE = { create: 0, update: 0, same: 0, conflict: 0, refused: 0 };
const RECOVERY = {
  id: 'p',
  path: 'team/',
  to: '',
  state: 'done',
  counts: { ...NONE, update: 1 },
  items: [{ path: 'team/a', to: '', kind: 'secret', result: 'update', reason: '' }],
  missing_only: false,
  revive_credentials: false,
  regains: [],
  regains_count: 0,
  left_out: [],
  left_out_counts: { newer: 0, kept: 0, unrecoverable: 0 },
  notes: [],
};
const REGAINS = {
  regains: [{ path: 'auth/u/users/eve', kind: 'user', reason: 'deleted' }],
  regains_count: 3,
};
const ok = (data: object) => ({ status: 200, body: JSON.stringify({ data }) });

/** `before` is what stderr had when the server was asked to write; undefined if it never was. */
async function recover(
  args: readonly string[],
  more: Partial<Recovery> | { readonly revive_credentials: undefined },
  deleted: readonly object[] = [],
) {
  await using server = await fakeServer();
  const host = pretendedHost({
    env: { VAULT_ADDR: server.address, VAULT_CLI_NO_COLOR: '1' },
    ...(!args.includes('-non-interactive') && { typed: 'yes', person: true }),
  });
  const answer = { ...RECOVERY, ...more };
  let before: string | undefined;
  const write = () => {
    before = host.err();
    return ok({ ...answer, dry_run: false });
  };
  server.answer('POST /v1/sys/recovery/recover', ok({ ...answer, dry_run: true }), write);
  server.answer(`PUT /v1/${answer.path}?recover_snapshot_id=s`, write);
  server.answer('GET /v1/sys/recovery/deleted?snapshot_id=s', ok({ deleted }));
  const code = await run(host, 'holdfast', ['recover', '-snapshot-id=s', ...args, answer.path]);
  // The name for the confirmation costs no use of the token.
  const asked = server.takeAsked().filter(({ path }) => path !== '/v1/sys/seal-status');
  return { code, before, out: host.out(), err: host.err(), asked };
}

test('-missing-only is sent with the dry run and with the recovery', async () => {
  const { asked } = await recover(['-missing-only'], { missing_only: true });
  assert.deepEqual(
    asked.map(({ body }) => JSON.parse(body).missing_only),
    [true, true],
  );
});

test('a folder is overwritten, and its logins revived, only with the flags for that', async () => {
  const sent = async (...flags: string[]) => {
    const { missing_only, revive_credentials } = JSON.parse(
      (await recover(flags, {})).asked.at(-1)?.body ?? '',
    );
    return [missing_only, revive_credentials];
  };
  assert.deepEqual(await sent(), [undefined, undefined]);
  assert.deepEqual(await sent('-overwrite', '-revive-credentials'), [false, true]);
  assert.equal((await recover(['-overwrite', '-missing-only'], {})).code, 1);
  const { out } = await recover([], {});
  assert.match(out, /\nSuccess! Recovered team\/: 0 created, 1 updated\.\n$/);
});

test('a server of 0.5.0, which overwrites by default, does so only with -overwrite', async () => {
  const older = { missing_only: false, revive_credentials: undefined };
  for (const path of ['team/', 'team']) {
    const { code, before, err } = await recover(['-yes'], { ...older, path });
    assert.deepEqual([code, before], [2, undefined]);
    assert.match(err, /-missing-only.*-overwrite/s);
  }
  const codes = [
    await recover(['-yes', '-overwrite'], older),
    await recover(['-yes', '-missing-only'], { ...older, missing_only: true }),
    await recover(['-yes'], { ...older, counts: { ...NONE, create: 1 } }),
  ].map(({ code }) => code);
  assert.deepEqual(codes, [0, 0, 0]);
});

test('what regains access is named first, once, and before anything is written', async () => {
  const named = /^[^\n]*WARNING! These will regain access:.*users\/eve.*not listed: 2/s;
  for (const args of [[], ['-yes'], ['-yes', '-format=json']]) {
    // One item without flags is Vault's request, which the next test has.
    for (const path of args.length > 0 ? ['team/', 'team/a'] : ['team/']) {
      const { before = '', out } = await recover(args, { ...REGAINS, path });
      assert.match(before, named, `${args} ${path}`);
      assert.doesNotMatch(out, /WARNING/);
    }
  }
  assert.match((await recover(['-dry-run'], REGAINS)).out, named);
});

test('the recovery of an API path sends only the request of Vault, which a token with one use allows', async () => {
  for (const args of [[], ['-non-interactive']]) {
    const { code, asked } = await recover(args, { path: 'team/a' });
    assert.deepEqual([code, asked.map(({ method }) => method)], [0, ['PUT']]);
  }
});

test('everything that is left out is named, and only what is unrecoverable fails the command', async () => {
  for (const cause of ['newer', 'kept', 'unrecoverable'] as const) {
    for (const rest of [{}, { items: [], counts: NONE }]) {
      const { code, out } = await recover(['-yes'], {
        ...rest,
        left_out: [{ path: 'team/b', kind: 'role', cause, reason: 'why' }],
        left_out_counts: { newer: 0, kept: 0, unrecoverable: 0, [cause]: 1 },
      });
      assert.match(out, new RegExp(`team/b +role +${cause} +why`));
      assert.deepEqual(
        [code, /Success|Nothing to recover/.test(out)],
        cause === 'unrecoverable' ? [2, false] : [0, true],
      );
    }
  }
});

test('a namespace whose mounts were deleted first is no plain success, and the start of those deletions is suggested', async () => {
  const deleted = [
    ['team/b/', '09:30'],
    ['team/a/', '09:00'],
    ['other/', '08:50'],
    ['team/old/', '01:00'],
  ].map(([path, at]) => ({ id: path, path, type: 'kv', time: `2026-03-01T${at}Z`, existed_at: at }));
  const items = [{ path: 'team/', to: '', kind: 'namespace', result: 'create', reason: '' }] as const;
  const { code, out } = await recover(['-yes'], { items }, deleted);
  assert.equal(code, 0);
  assert.match(out, /team\/b\/.*team\/a\/.*team\/old\/.*recover -time=09:00 team\//s);
  assert.doesNotMatch(out, /Success|other\//);
});
