/** Key ceremonies with mishaps: wrong keys, and page reloads. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { disposeWith } from '../../../tools/cluster/workspace.ts';
import { violations } from '../accessibility.ts';
import { SitePair } from '../site-pair.ts';
import type { Visitor } from '../visitor.ts';

const CEREMONY = 'sys/replication/dr/secondary/generate-operation-token';
const WRONG = Buffer.alloc(33, 7).toString('base64');
const MISFIT = 'The keys could not be combined: at least one was invalid.';

const pair = disposeWith({ after }, await SitePair.start());
await pair.follow();

describe('a key ceremony', () => {
  async function give(holder: Visitor, label: string, button: string, key = ''): Promise<void> {
    await holder.fill(label, key);
    await holder.press(button);
  }

  /** The page asks before it is left, because it cannot tell a reload from the closing of its tab. */
  async function reload({ page }: Visitor): Promise<void> {
    page.once('dialog', (dialog) => void dialog.accept().catch(() => undefined));
    await page.reload();
  }

  const stored = async ({ page }: Visitor) =>
    String(await page.evaluate('JSON.stringify({ ...sessionStorage, ...localStorage })'));

  test('of a failover reports wrong keys to everybody, and outlives a reload', async () => {
    const { b } = pair;
    const operator = await pair.visit(b, '/dr/failover');
    await operator.press('Ask the key holders');
    await operator.see(/^0 of 3$/);
    const { nonce } = await b.must('GET', `${CEREMONY}/attempt`);
    const holder = await pair.visit(b, `/dr/key?nonce=${nonce}`);
    await give(holder, 'Unseal key', 'Submit key', WRONG);
    await holder.see('This key is invalid. It was not counted.');
    await holder.see(/^0 of 3$/);
    await give(holder, 'Unseal key', 'Submit key', b.keys[0]);
    await holder.see('Your key was accepted.');

    for (const key of [WRONG, b.keys[1]]) await b.call('PUT', `${CEREMONY}/update`, { key, nonce });
    await reload(operator);
    for (const visitor of [operator, holder]) {
      await visitor.see(MISFIT);
      await visitor.see(/1 more key is needed/);
      assert.deepEqual(await violations(visitor), []);
    }
    await give(holder, 'Unseal key', 'Submit key', b.keys[2]);
    await operator.see('This page holds an operation token.');
    assert.equal(await stored(operator), '{}');
    await Promise.all([operator.close(), holder.close()]);
  });

  test('for an operation token outlives a reload of the first tab and of the last', async () => {
    const { b } = pair;
    const [first, last] = [
      await pair.visit(b, '/dr-secondary/operation-token'),
      await pair.visit(b, '/dr-secondary/operation-token'),
    ];
    await first.press('Generate OTP');
    await first.press('Generate Operation Token');
    await first.see('You started this attempt.');
    await reload(first);
    await first.see('You started this attempt.');
    for (const [at, key] of b.keys.slice(0, 3).entries()) {
      await last.see(`${at} / 3 keys provided`);
      await give(last, 'Key', 'Generate Token', key);
    }
    await last.see(/Yours was the last key/);
    await reload(last);
    await last.see(/Yours was the last key/);
    await first.see(/The last key was entered in another browser/);
    assert.doesNotMatch(await stored(last), /\botp\b/);
    await Promise.all([first.close(), last.close()]);
  });

  test('for unsealing refuses a wrong key at once, and reports one that came by the API', async () => {
    const { b } = pair;
    await b.node.stop();
    await b.node.start();
    const holder = await pair.visit(b);
    await give(holder, 'Unseal key', 'Unseal', WRONG);
    await holder.see('This key is invalid. It was not counted.');
    assert.equal((await b.must('GET', 'sys/seal-status')).progress, 0);
    for (const key of [WRONG, b.keys[0], b.keys[1]]) await b.call('PUT', 'sys/unseal', { key });
    await holder.see(MISFIT);
    await holder.see('2 / 3 keys provided');
  });
});
