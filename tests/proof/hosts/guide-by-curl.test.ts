/** The five steps, and docs/guide.md, with the real cURL. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { DR, type Site, startSite } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { needPrograms } from '../../../tools/need.ts';
import { followGuide } from '../../acceptance/docs-guide.ts';
import { W1, W2, W3, W4, W5 } from '../../acceptance/warnings.ts';

needPrograms('curl', 'openssl');

/** Runs the real cURL with a command line as the guide has it, and returns the response. */
async function curl({ node }: Site, args: readonly string[], path: string): Promise<AnyJson> {
  const flags = ['--silent', '--show-error', '--cacert', node.tls.caFile];
  const { stdout } = await promisify(execFile)('curl', [...flags, ...args, `${node.address}/v1/${path}`]);
  return stdout === '' ? {} : JSON.parse(stdout);
}

function postAsRoot(site: Site, path: string, ...args: readonly string[]): Promise<AnyJson> {
  return curl(site, ['--header', `X-Vault-Token: ${site.rootToken}`, '--request', 'POST', ...args], path);
}

test('the guide by cURL', async (t) => {
  const [a, b] = await Promise.all([startSite(t, 'a', { shares: 5, threshold: 3 }), startSite(t, 'b')]);
  const payload = (document: unknown, name = 'payload.json'): readonly string[] => {
    const path = join(b.node.folder, name);
    writeFileSync(path, JSON.stringify(document));
    return ['--data', `@${path}`];
  };

  const enable = await postAsRoot(a, `${DR}/primary/enable`, '--data', '{}');
  assert.deepEqual(enable.warnings, [W1]);
  assert.equal(enable.data, null);
  const wrapped = await postAsRoot(a, `${DR}/primary/secondary-token`, '--data', '{ "id": "secondary"}');
  assert.equal(wrapped.wrap_info.ttl, 1800);

  const body = payload({ token: wrapped.wrap_info.token, ca_file: a.node.tls.caFile });
  assert.deepEqual((await postAsRoot(b, `${DR}/secondary/enable`, ...body)).warnings, [W2]);
  b.useKeysOf(a);
  await settled(a, b);

  const otp = 'HenFLWmt0AgrjWJp/RECzQ==';
  const ceremony = (step: string, data: readonly string[]) =>
    curl(b, ['--request', 'PUT', ...data], `${DR}/secondary/generate-operation-token/${step}`);
  const attempt = await ceremony('attempt', payload({ otp }));
  const { nonce } = attempt;
  assert.deepEqual(
    [attempt.started, attempt.progress, attempt.required, attempt.complete],
    [true, 0, 3, false],
  );
  let answer = attempt;
  for (const [i, key] of a.keys.slice(0, 3).entries()) {
    answer = await ceremony('update', payload({ key, nonce }, `payload_key${i + 1}.json`));
    assert.deepEqual([answer.nonce, answer.progress, answer.complete], [nonce, i + 1, i === 2]);
  }
  const decode = ['operator', 'generate-root', '-dr-token', `-decode=${answer.encoded_token}`, `-otp=${otp}`];
  const dr_operation_token = (await b.cli(decode, { token: '' })).stdout.trim();
  assert.match(dr_operation_token, /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
  const promotion = ['--request', 'POST', ...payload({ dr_operation_token })];
  const promoted = await curl(b, promotion, `${DR}/secondary/promote`);
  assert.equal(promoted.data, null);
  assert.deepEqual(promoted.warnings, [W3]);
  await until('B serves', async () => (await b.statusOf('sys/health', '')) === 200);

  assert.deepEqual((await postAsRoot(a, `${DR}/primary/demote`)).warnings, [W4]);
  assert.deepEqual((await postAsRoot(b, `${DR}/primary/disable`)).warnings, [W5]);
  await b.put('x', 1);
});

test('docs/guide.md does what it says, by cURL', async (t) => void (await followGuide(t, 'cURL')));
