import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { scratchFolder } from '../../../../../tools/scratch-folder.ts';
import { run } from '../../../run.ts';
import { fakeServer } from '../../../testing/fake-server.ts';
import { pretendedHost } from '../../../testing/pretended-host.ts';

const folder = scratchFolder({ after }, 'holdfast-dr-token-');
const record = join(folder, 'drill.json');
writeFileSync(record, '{"record":{},"signature":""}');

for (const [name = '', ...args] of [
  ['stranded'],
  ['stranded export', 's1'],
  ['drill'],
  ['drill list'],
  ['drill verify', record],
  ['backup status'],
  ['doctor'],
]) {
  const outcome = async (input: { readonly stdin?: string }) => {
    await using server = await fakeServer();
    const host = pretendedHost({ env: { VAULT_ADDR: server.address, VAULT_TOKEN: 'own' }, ...input });
    const code = await run(host, 'holdfast', ['operator', 'dr', ...name.split(' '), '-dr-token=-', ...args]);
    const tokens = server.takeAsked().map(({ headers }) => headers['x-vault-token']);
    return { code, tokens, shown: host.out() + host.err() };
  };

  test(`"operator dr ${name} -dr-token=-" sends the token from stdin`, async () => {
    const { tokens, shown } = await outcome({ stdin: 'hvs.piped\n' });
    assert.deepEqual(new Set(tokens), new Set(['hvs.piped']));
    assert.doesNotMatch(shown, /hvs\.piped/);
  });

  test(`"operator dr ${name} -dr-token=-" sends no request without input`, async () => {
    const { code, tokens } = await outcome({});
    assert.deepEqual([code, tokens], [1, []]);
  });
}
