import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { follow, type Site, startUninitialized, staticSeal } from '../../../tools/cluster/builder.ts';
import { assertAbsent } from '../absence.ts';
import { violations } from '../accessibility.ts';
import { expect } from '../expect.ts';
import { logIn } from '../pair.ts';
import { settled } from '../pending.ts';
import { SitePair } from '../site-pair.ts';
import type { Visitor } from '../visitor.ts';

/** Replaces the seal stanzas, which end the configuration file, and restarts the server. */
async function restartWith({ node }: Site, stanzas: string): Promise<void> {
  await node.stop();
  writeFileSync(node.configFile, readFileSync(node.configFile, 'utf8').replace(/^seal .*/ms, '') + stanzas);
  await node.start();
}

async function enter(
  visitor: Visitor,
  label: string,
  button: string,
  keys: readonly string[],
): Promise<void> {
  for (const [at, key] of keys.entries()) {
    await visitor.fill(label, key);
    await visitor.press(button);
    if (at < keys.length - 1) await visitor.see(new RegExp(`^${at + 1} (of|/) ${keys.length}`));
  }
}

async function copiedKeys(visitor: Visitor): Promise<{ keys: readonly string[]; text: string }> {
  const text = await visitor.copy('Copy all');
  return { keys: [...text.matchAll(/Key \d+: (\S+)/g)].map(([, key = '']) => key), text };
}

test('an auto seal in the browser: init, rekey, a lost key service, a migration and the DR operation token', async (t) => {
  await using pair = await SitePair.start();
  const first = staticSeal();
  const site = await startUninitialized(t, 'lisbon', { extraConfig: first });
  const operator = await pair.visit(site);
  const isAccessible = async () => assert.deepEqual(await violations(operator), []);

  await operator.fill('Recovery key shares', '2');
  await operator.fill('Recovery key threshold', '2');
  await operator.page.getByLabel('Strict recovery keys').check();
  await operator.see('The recovery keys cannot decrypt the data');
  await operator.page.getByLabel('Strict recovery keys').uncheck();
  await operator.see('can decrypt the data and its backups without the key service');
  await isAccessible();
  await operator.press('Initialize');
  await operator.heading('Save these keys now');
  const initial = await copiedKeys(operator);
  assert.match(initial.text, /Recovery Key 2: .*without the key service/s);
  site.rootToken = /Root Token: (\S+)/.exec(initial.text)?.[1] ?? '';
  await isAccessible();
  await operator.page.getByLabel('I have saved the keys').check();
  await operator.press('Continue to log in');
  await logIn(operator, site.rootToken);

  await operator.follow('Seal');
  await operator.see('It passed its last check.');
  await expect(operator.page.locator('.health')).toHaveAttribute('title', 'DR replication is not enabled.');
  await operator.press('Rewrap the root key');
  await operator.see('The root key was rewrapped.');
  await operator.follow('Rekey');
  await operator.press('Start a rekey');
  await enter(operator, 'Current recovery key', 'Submit key', initial.keys);
  await operator.see('Save the new recovery keys now.');
  const { keys } = await copiedKeys(operator);
  await isAccessible();
  await enter(operator, 'New recovery key', 'Submit key', keys);
  await operator.see('The new recovery keys are active.');
  await assertAbsent(operator.button('Start a rekey'));
  await operator.press('I have saved all keys');
  await operator.button('Start a rekey').waitFor();

  await site.must('PUT', 'sys/seal');
  await operator.see('An operator sealed this node.');
  await isAccessible();
  await enter(operator, 'Recovery key', 'Unseal', keys);
  await operator.heading(/Log in/);

  await restartWith(site, '');
  await operator.heading('The seal is misconfigured');
  await isAccessible();
  const second = staticSeal();
  await restartWith(site, second);
  await operator.heading('Waiting for the key service');
  await settled(operator);
  await expect(operator.page.getByLabel('Recovery key', { exact: true })).toHaveCount(0);
  await operator.page.getByLabel('Unseal with the recovery keys').check();
  await operator.fill('Recovery key', initial.keys[0] ?? '');
  await operator.press('Unseal');
  await operator.see('This key is invalid.');
  await isAccessible();
  await enter(operator, 'Recovery key', 'Unseal', keys);
  await logIn(operator, site.rootToken);
  await operator.follow('Seal');
  await operator.see('The root key is wrapped under the current key of every enabled seal.');

  await follow(pair.a, site);
  await operator.go('/dr/failover');
  await operator.see('This requires 3 recovery keys.');
  await operator.press('Ask the key holders');
  await enter(operator, 'Recovery key', 'Submit key', pair.a.keys.slice(0, 3));
  await operator.see('This page holds an operation token.');
  await operator.press('Use another');
  await operator.go('/dr');
  await operator.see('The static seal of this cluster works');
  await isAccessible();

  await restartWith(site, second.replace('{', '{\n  disabled = "true"'));
  await operator.heading('Migrate the seal');
  await isAccessible();
  await enter(operator, 'Current key', 'Migrate', pair.a.keys.slice(0, 3));
  await operator.heading(/Secondary is enabled/);
  assert.equal((await site.must('GET', 'sys/seal-status')).recovery_seal, false);
  assert.deepEqual(pair.complaints, []);
});
