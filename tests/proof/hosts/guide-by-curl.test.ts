/** The five steps, and docs/guide.md, with the real cURL. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { needPrograms } from '../../../tools/need.ts';
import { followGuide } from '../../acceptance/docs-guide.ts';
import { put, type Site, startSite, W1, W2, W3, W4, W5 } from '../../acceptance/site.ts';

needPrograms('curl', 'openssl');

/** Runs the real cURL with a command line as the guide has it. */
function curl(
  site: Site,
  args: readonly string[],
  path: string,
): Promise<{ readonly text: string; readonly json: Record<string, unknown> }> {
  return new Promise((resolve, reject) => {
    execFile(
      'curl',
      [
        '--silent',
        '--show-error',
        '--cacert',
        site.node.tls.caFile,
        ...args,
        `${site.node.address}/v1/${path}`,
      ],
      (error, stdout) =>
        error ? reject(error) : resolve({ text: stdout, json: stdout === '' ? {} : JSON.parse(stdout) }),
    );
  });
}

test('the guide by cURL', async (t) => {
  const [a, b] = await Promise.all([startSite(t, 'a', { shares: 5, threshold: 3 }), startSite(t, 'b')]);
  const header = (site: Site) => ['--header', `X-Vault-Token: ${site.rootToken}`];
  const payload = (name: string, document: unknown): string => {
    const path = join(b.node.folder, name);
    writeFileSync(path, JSON.stringify(document));
    return `@${path}`;
  };

  const enable = await curl(
    a,
    [...header(a), '--request', 'POST', '--data', '{}'],
    'sys/replication/dr/primary/enable',
  );
  assert.deepEqual(enable.json['warnings'], [W1]);
  assert.equal(enable.json['data'], null);
  const wrapped = await curl(
    a,
    [...header(a), '--request', 'POST', '--data', '{ "id": "secondary"}'],
    'sys/replication/dr/primary/secondary-token',
  );
  const info = wrapped.json['wrap_info'] as { token: string; ttl: number };
  assert.equal(info.ttl, 1800);

  const body = payload('payload.json', { token: info.token, ca_file: a.node.tls.caFile });
  const second = await curl(
    b,
    [...header(b), '--request', 'POST', '--data', body],
    'sys/replication/dr/secondary/enable',
  );
  assert.deepEqual(second.json['warnings'], [W2]);
  b.keys = a.keys;
  b.rootToken = a.rootToken;
  await settled(a, b);

  const otp = 'HenFLWmt0AgrjWJp/RECzQ==';
  const attempt = await curl(
    b,
    ['--request', 'PUT', '--data', payload('payload.json', { otp })],
    'sys/replication/dr/secondary/generate-operation-token/attempt',
  );
  const { nonce } = attempt.json as { nonce: string };
  assert.deepEqual(
    [attempt.json['started'], attempt.json['progress'], attempt.json['required'], attempt.json['complete']],
    [true, 0, 3, false],
  );
  let answer = attempt;
  for (const [i, key] of a.keys.slice(0, 3).entries()) {
    answer = await curl(
      b,
      ['--request', 'PUT', '--data', payload(`payload_key${i + 1}.json`, { key, nonce })],
      'sys/replication/dr/secondary/generate-operation-token/update',
    );
    assert.deepEqual(
      [answer.json['nonce'], answer.json['progress'], answer.json['complete']],
      [nonce, i + 1, i === 2],
    );
  }
  const decoded = await b.cli(
    [
      'operator',
      'generate-root',
      '-dr-token',
      `-decode=${String(answer.json['encoded_token'])}`,
      `-otp=${otp}`,
    ],
    { token: '' },
  );
  assert.match(decoded.stdout.trim(), /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
  const promoted = await curl(
    b,
    ['--request', 'POST', '--data', payload('payload.json', { dr_operation_token: decoded.stdout.trim() })],
    'sys/replication/dr/secondary/promote',
  );
  assert.equal(promoted.json['data'], null);
  assert.deepEqual(promoted.json['warnings'], [W3]);
  await until(
    'B serves',
    async () => (await b.call('GET', 'sys/health', undefined, { token: '' })).status === 200,
  );

  const demoted = await curl(a, [...header(a), '--request', 'POST'], 'sys/replication/dr/primary/demote');
  assert.deepEqual(demoted.json['warnings'], [W4]);
  const disabled = await curl(b, [...header(b), '--request', 'POST'], 'sys/replication/dr/primary/disable');
  assert.deepEqual(disabled.json['warnings'], [W5]);
  await put(b, 'x', 1);
});

test('docs/guide.md does what it says, by cURL', async (t) => void (await followGuide(t, 'cURL')));
