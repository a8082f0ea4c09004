/** OpenPGP: keys of the cluster, its root token and the operation token come out for one person each. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { decrypt, generateKey, readMessage, readPrivateKey } from 'openpgp';
import { activate } from '../../../tools/cluster/builder.ts';
import { Cluster } from '../../../tools/cluster/cluster.ts';
import { disposeWith } from '../../../tools/cluster/workspace.ts';
import { scratchFolder } from '../../../tools/scratch-folder.ts';
import { violations } from '../accessibility.ts';
import { expect, withPath } from '../expect.ts';
import { logIn } from '../pair.ts';
import { SitePair } from '../site-pair.ts';

type Holder = { readonly publicKey: string; readonly privateKey: string };

async function holder(name: string): Promise<Holder> {
  return generateKey({ userIDs: [{ name }], format: 'armored' });
}

/** @param text base64 of an OpenPGP message. */
async function opened(text: string, { privateKey }: Holder): Promise<string> {
  const { data } = await decrypt({
    message: await readMessage({ binaryMessage: new Uint8Array(Buffer.from(text.trim(), 'base64')) }),
    decryptionKeys: await readPrivateKey({ armoredKey: privateKey }),
  });
  return String(data);
}

const pair = disposeWith({ after }, await SitePair.uninitialized());
const holders: readonly [Holder, Holder] = [await holder('Ann'), await holder('Bob')];
const root: Holder = await holder('Root');
const a = await pair.visit(pair.a);

describe('OpenPGP', () => {
  const folder = scratchFolder({ after }, 'holdfast-pgp-');
  /** Hex, as Vault writes keys that were encrypted. */
  let keys: readonly string[] = [];
  let rootToken = '';

  test('initialise: one key pasted, one from a file, one for the root token', async () => {
    await a.heading('Initialize this cluster');
    await a.fill('Key shares', '2');
    await a.fill('Key threshold', '2');
    await a.page.getByLabel('Encrypt the shares with PGP').check();
    await a.fill('PGP key 1', holders[0].publicKey);
    const file = join(folder, 'bob.asc');
    writeFileSync(file, holders[1].publicKey);
    await a.page.getByLabel('File with PGP key 2').setInputFiles(file);
    await a.page.getByLabel('Encrypt the root token with PGP').check();
    await a.fill('PGP key for the root token', '-- no key --');
    await a.press('Initialize');
    await a.see('PGP key for the root token: This is not an OpenPGP public key.');
    await a.fill('PGP key for the root token', root.publicKey);
    assert.deepEqual(await violations(a), []);
    // The page learns that the cluster is initialized and sealed before it gets the keys, and waits for them in place.
    await a.page.route('**/v1/sys/init', async (route) => {
      const answer = await route.fetch();
      await a.caughtUp();
      await expect(a.page).toHaveURL(withPath('/init'));
      await route.fulfill({ response: answer });
    });
    await a.press('Initialize');
    await a.heading('Save these keys now');
    await a.see(/encrypted/);
    const text = await a.copy('Copy all');
    const shares = [...text.matchAll(/Unseal Key \d+: (\S+)/g)].map((found) => found[1] ?? '');
    assert.equal(shares.length, 2);
    keys = await Promise.all(shares.map((share, at) => opened(share, holders[at === 0 ? 0 : 1])));
    for (const key of keys) assert.match(key, /^[0-9a-f]{66}$/);
    await assert.rejects(opened(shares[0] ?? '', holders[1]), 'only its holder reads a share');
    rootToken = await opened(/Root Token: (\S+)/.exec(text)?.[1] ?? '', root);
    assert.match(rootToken, /^hvs\./);
    const download = a.page.waitForEvent('download');
    await a.press('Download keys');
    assert.match((await download).suggestedFilename(), /^holdfast-keys-127\.0\.0\.1-\d+\.txt$/);
    const saved = a.page.getByLabel('I have saved the keys and the root token');
    await saved.scrollIntoViewIfNeeded();
    const scrolled = await a.page.evaluate('scrollY');
    assert.ok(Number(scrolled) > 0, 'the page is longer than the window');
    await a.caughtUp();
    assert.equal(await a.page.evaluate('scrollY'), scrolled, 'the page does not jump while it is read');
    await expect(a.page).toHaveURL(withPath('/init'));
    await saved.check();
    await a.press('Continue to unseal');
    await a.heading('Unseal');
    await expect(a.page).toHaveURL(withPath('/unseal'));
  });

  test('a wrong key is refused at once, and the page reports one that came by the API', async () => {
    await a.fill('Unseal key', 'ab'.repeat(33));
    await a.press('Unseal');
    await a.see('This key is invalid. It was not counted.');
    await a.see('0 / 2 keys provided');
    for (const key of ['ab'.repeat(33), keys[0]]) {
      await a.page.evaluate(
        `fetch('/v1/sys/unseal', { method: 'PUT', body: '${JSON.stringify({ key })}' }).then(() => true)`,
      );
    }
    await a.see('The keys could not be combined: at least one was invalid.');
    await a.see('1 / 2 keys provided');
    assert.deepEqual(await violations(a), []);
  });

  test('the decrypted keys unseal it, and the decrypted root token logs in', async () => {
    for (const [at, key] of keys.entries()) {
      await a.fill('Unseal key', key);
      await a.press('Unseal');
      if (at > 0) continue;
      await a.see('1 / 2 keys provided');
      // The next holder goes on by keyboard.
      await a.page.locator('input:focus').waitFor();
      await a.page.keyboard.type(key);
      await a.page.keyboard.press('Enter');
      await a.see('That key was already provided: it counts once.');
    }
    await logIn(a, rootToken);
    await a.heading('Overview');
  });

  test('an operation token for a PGP key: nobody but its owner reads it, and it promotes', async () => {
    pair.a.rootToken = rootToken;
    const activation = await pair.a.activationToken('dublin');
    await new Cluster('dublin', [pair.b]).initialize({ shares: 1, threshold: 1 });
    const b = await pair.visit(pair.b);
    await b.heading('Log in');
    await activate(pair.a, pair.b, activation);
    await b.heading('Disaster Recovery Secondary is enabled');
    await b.see('Streaming');
    await b.follow('Operation Token');
    await b.page.getByLabel('PGP Encrypt Operation Token').check();
    await b.fill('PGP key', 'nonsense');
    await b.press('Generate Operation Token');
    await b.alert.waitFor();
    await b.fill('PGP key', root.publicKey);
    assert.deepEqual(await violations(b), []);
    await b.press('Generate Operation Token');
    for (const [at, key] of keys.entries()) {
      await b.see(`${at} / 2 keys provided`);
      await b.fill('Key', key);
      await b.press('Generate Token');
    }
    await b.see('The operation token was generated');
    const encoded = await b.copy('Copy Encoded Operation Token');
    const token = await opened(encoded, root);
    assert.match(await b.copy('Copy command'), new RegExp(`^echo "${encoded.replace(/[+]/g, '\\+')}"`));
    await b.fill('Decrypted operation token', token);
    assert.deepEqual(await violations(b), []);
    await b.press('Use it to promote');
    await b.press('Promote cluster');
    await b.confirm('Promote cluster', 'dublin', /^Stop /);
    await b.heading('Log in');
    await b.see('DR primary');
    await logIn(b, rootToken);
  });

  test('the browsers reported no errors', () => {
    assert.deepEqual(pair.complaints, []);
  });
});
