import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../../run.ts';
import { pretendedHost } from '../../../testing/pretended-host.ts';
import { TOKEN, twoShares } from './testing/two-shares.ts';

for (const [input, shown] of [
  [['operator', 'dr', 'token'], `${TOKEN}\n`],
  [['operator', 'dr', 'token', '-format=json'], `{\n  "token": "${TOKEN}"\n}\n`],
] as const) {
  test(`"${input.join(' ')}" prints the token alone, so that it can be kept in a variable`, async () => {
    await using server = await twoShares();
    const host = pretendedHost({ env: { VAULT_ADDR: server.address }, stdin: 'share-1\nshare-2\n' });
    assert.equal(await run(host, 'holdfast', [...input]), 0, host.err());
    assert.equal(host.out(), shown);
    assert.doesNotMatch(host.err(), /share-/);
  });
}

test("someone else's attempt is left alone, and the next step is shown", async () => {
  await using server = await twoShares({ started: true, nonce: 'theirs' });
  const host = pretendedHost({ env: { VAULT_ADDR: server.address }, stdin: 'share-1\n' });
  assert.equal(await run(host, 'holdfast', ['operator', 'dr', 'token']), 2);
  assert.match(host.err(), /already in progress \(nonce theirs\)/);
  assert.deepEqual(
    server.takeAsked().map(({ method }) => method),
    ['GET'],
  );
});
