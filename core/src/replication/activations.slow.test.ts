import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rekey, untilRenewed } from '../testing/performance/steps.ts';
import { Regions } from '../testing/regions.ts';
import { DR, PERFORMANCE } from '../testing/sites.ts';

async function withToken(kind: string, form: 'wrapped' | 'encrypted' = 'wrapped') {
  const sites = new Regions();
  const [a, b] = [await sites.add('a'), await sites.add('b')];
  await sites.settle(a.write(`${kind}/primary/enable`));
  const issue = async () => {
    const key = form === 'encrypted' ? await b.write(`${kind}/secondary/generate-public-key`) : undefined;
    const body = { id: 'b', ...(key && { secondary_public_key: key.text('data.secondary_public_key') }) };
    return (await a.write(`${kind}/primary/secondary-token`, body)).text(
      key ? 'data.token' : 'wrap_info.token',
    );
  };
  const enable = async (token: string) =>
    (await sites.settle(b.send('update', `${kind}/secondary/enable`, { token }))).status;
  return { sites, a, b, issue, enable, token: await issue() };
}

for (const kind of [DR, PERFORMANCE]) {
  for (const form of ['wrapped', 'encrypted'] as const) {
    test(`an activation token of ${kind} that is ${form} works after two rekeys`, async () => {
      const { sites, a, b, enable, token } = await withToken(kind, form);
      for (const _ of [1, 2]) {
        await rekey(sites, a);
        await untilRenewed(sites, a);
      }
      assert.equal(await enable(token), 200);
      await (kind === DR ? sites.inSync(a, b) : sites.inStep(a, b));
      await untilRenewed(sites, a);
    });
  }

  test(`a root key rotation names the token of ${kind} that it ends, and no rekey revives it`, async () => {
    const { sites, a, enable, token } = await withToken(kind);
    await rekey(sites, a);
    const { status, headerWarnings } = await sites.settle(a.write('sys/rotate/root'));
    assert.match(`${status} ${headerWarnings}`, /^204 The unused activation token of .* "b"/);
    await rekey(sites, a);
    assert.equal(await enable(token), 400);
  });
}

test('a revoked token does not take the place of its successor after a rekey', async () => {
  const { sites, a, issue, enable, token } = await withToken(DR);
  await a.write(`${DR}/primary/revoke-secondary`, { id: 'b' });
  const next = await issue();
  await rekey(sites, a);
  assert.deepEqual([await enable(token), await enable(next)], [400, 200]);
});
