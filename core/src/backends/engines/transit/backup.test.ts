import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { base64, listed, transitWorld } from '../../../testing/backends/transit.ts';

type Sample = {
  readonly name: string;
  readonly backup: string;
  readonly uses: readonly {
    readonly path: string;
    readonly body: Readonly<Record<string, unknown>>;
    readonly answer: Readonly<Record<string, unknown>>;
  }[];
};

/** Keys of every kind with what OpenBao 2.7.2 encrypted, signed and authenticated with them. */
const SAMPLES: readonly Sample[] = JSON.parse(
  readFileSync(new URL('testing/openbao-keys.json', import.meta.url), 'utf8'),
);

test('what OpenBao encrypted and signed is accepted once its key is restored', async () => {
  const { write } = await transitWorld();
  for (const { name, backup, uses } of SAMPLES) {
    await write('restore', { backup });
    for (const { path, body, answer } of uses) assert.deepEqual(await write(path, body), answer, name);
  }
});

test('a key survives its own backup, with settings and every version', async () => {
  const { read, write } = await transitWorld();
  for (const { name, backup, uses } of SAMPLES) {
    await write('restore', { backup });
    const { backup: again } = await read(`backup/${name}`);
    const { restore_info: first, ...before } = await read(`keys/${name}`);
    await write('restore', { backup: again, force: true });
    const { restore_info: second, ...after } = await read(`keys/${name}`);
    assert.deepEqual(after, before);
    assert.ok(first && second);
    for (const { path, body, answer } of uses) assert.deepEqual(await write(path, body), answer, name);
  }
});

test('versions that may not be used, or were trimmed, are as before after a restore', async () => {
  const { read, write, refusal } = await transitWorld();
  await write('keys/k', { exportable: true, allow_plaintext_backup: true });
  const ciphertexts: unknown[] = [];
  for (let i = 0; i < 4; i++) {
    ciphertexts.push((await write('encrypt/k', { plaintext: base64(`${i}`) }))['ciphertext']);
    await write('keys/k/rotate');
  }
  await write('keys/k/config', { min_decryption_version: 3, min_encryption_version: 3 });
  await write('keys/k/trim', { min_available_version: 2 });
  const { backup } = await read('backup/k');
  await write('restore/other', { backup });
  assert.deepEqual(Object.keys((await read('keys/other'))['keys'] as object), ['3', '4', '5']);
  const [status] = await refusal('decrypt/other', { ciphertext: ciphertexts[1] });
  assert.equal(status, 400);
  await write('keys/other/config', { min_decryption_version: 2 });
  assert.deepEqual(await write('decrypt/other', { ciphertext: ciphertexts[1] }), { plaintext: base64('1') });
});

test('only a key that allows it is backed up, and only a backup is restored', async () => {
  const { ask, read, write, refusal } = await transitWorld();
  await write('keys/k');
  const error = async (name: string) => (await ask('read', `transit/backup/${name}`)).errors?.[0];
  assert.equal(await error('k'), listed('exporting is disallowed on the policy'));
  await write('keys/k/config', { exportable: true });
  assert.equal(await error('k'), listed('plaintext backup is disallowed on the policy'));
  assert.equal(await error('none'), listed('key "none" not found'));
  await write('keys/k/config', { allow_plaintext_backup: true });
  const { backup } = await read('backup/k');
  assert.deepEqual(await refusal('restore', { backup }), [500, listed('key "k" already exists')]);
  const document = JSON.parse(Buffer.from(String(backup), 'base64').toString());
  const changed = (change: (policy: Record<string, unknown>) => void) => {
    const copy = structuredClone(document);
    change(copy.policy);
    return base64(JSON.stringify(copy));
  };
  const bad = [
    '!',
    base64('x'),
    base64('[]'),
    base64('{}'),
    changed((policy) => {
      policy['type'] = 10;
    }),
    changed((policy) => {
      policy['latest_version'] = 2;
    }),
    changed((policy) => {
      policy['keys'] = { 1: { key: 'AAAA', time: '' } };
    }),
  ];
  for (const member of ['latest_version', 'min_decryption_version', 'min_encryption_version']) {
    for (const number of [-1, 2, 4_000_000_000, 1e300]) {
      bad.push(
        changed((policy) => {
          policy[member] = number;
        }),
      );
    }
  }
  bad.push(
    changed((policy) => Object.assign(policy, { type: 3, derived: true })),
    changed((policy) => Object.assign(policy, { min_available_version: -4_000_000_000 })),
  );
  for (const text of bad) assert.equal((await refusal('restore/new', { backup: text }))[0], 500, text);
  assert.equal((await ask('read', 'transit/keys/new')).data, undefined);
});

test('a backup that is too long for a restore says so', async () => {
  const { ask, read, write } = await transitWorld();
  await write('keys/k', { exportable: true, allow_plaintext_backup: true });
  const warnings = async () => (await ask('read', 'transit/backup/k')).warnings ?? [];
  assert.deepEqual(await warnings(), []);
  const document = JSON.parse(atob(String((await read('backup/k'))['backup'])));
  // A backup holds each usable version twice.
  document.policy.keys[1].certificate_chain = ['A'.repeat(1_600_000)];
  await write('restore', { backup: base64(JSON.stringify(document)), force: true });
  assert.match((await warnings()).join(), /longer than the 4195328 characters that restore accepts/);
});
