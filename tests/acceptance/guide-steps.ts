/** Every command of the five-step guide, typed literally. `a` is a node of the first primary, `b` of its secondary. */
import assert from 'node:assert/strict';
import type { Site } from '../../tools/cluster/builder.ts';
import { expectExit } from '../../tools/cluster/cli.ts';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { W1, W2, W3, W4, W5 } from './warnings.ts';

/** The block that the CLI prints to stderr: lines of at most 78 columns, two spaces of indent. */
function warningBlock(text: string): RegExp {
  const words = text.split(' ').map(RegExp.escape);
  return new RegExp(
    `^WARNING! The following warnings were returned from Vault:\\n\\n  \\* ${words.join('\\s+')}\\n`,
  );
}

/** Step 1. Returns the activation token. */
export async function enablePrimary(a: Site): Promise<string> {
  const enable = expectExit(await a.cli(['write', '-f', 'sys/replication/dr/primary/enable']));
  assert.equal(enable.stdout, '');
  assert.match(enable.stderr, warningBlock(W1));
  const token = await a.cli(['write', 'sys/replication/dr/primary/secondary-token', 'id=secondary']);
  const rows = token.stdout.split('\n');
  assert.equal(rows[0], `Key${' '.repeat(30)}Value`);
  assert.equal(rows[1], `---${' '.repeat(30)}-----`);
  assert.match(rows[2] as string, /^wrapping_token: {18}ey/);
  assert.deepEqual(
    rows.slice(2, 7).map((row) => row.slice(0, row.indexOf(':'))),
    [
      'wrapping_token',
      'wrapping_accessor',
      'wrapping_token_ttl',
      'wrapping_token_creation_time',
      'wrapping_token_creation_path',
    ],
  );
  assert.equal((rows[4] as string).slice(33), '30m');
  assert.match((rows[5] as string).slice(33), /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)? \+0000 UTC$/);
  const jwt = (rows[2] as string).slice(33);
  const alone = await a.cli([
    'write',
    '-field=wrapping_token',
    'sys/replication/dr/primary/secondary-token',
    'id=other',
  ]);
  assert.match(alone.stdout, /^ey[^\n]+\n?$/);
  return jwt;
}

/** Step 2. Afterwards `b` has the keys and the root token of `a`. */
export async function enableSecondary(a: Site, b: Site, jwt: string): Promise<void> {
  const secondary = expectExit(
    await b.cli([
      'write',
      'sys/replication/dr/secondary/enable',
      `token=${jwt}`,
      `ca_file=${a.node.tls.caFile}`,
    ]),
  );
  assert.match(secondary.stderr, warningBlock(W2));
  const own = b.rootToken;
  b.useKeysOf(a);
  await settled(a, b);
  const closed = await b.cli(['read', 'secret/x'], { token: own });
  assert.equal(closed.status, 2);
  assert.match(closed.stderr, /Code: 400\. Errors:\n\n\* path disabled in replication DR secondary mode/);
  assert.equal((await b.cli(['status'], { token: '' })).status, 0);
}

/** Step 3. */
export async function promoteSecondary(b: Site): Promise<void> {
  const generate = async (flags: readonly string[], stdin = '') =>
    expectExit(
      await b.cli(['operator', 'generate-root', '-dr-token', ...flags], { token: '', stdin }),
    ).stdout.trim();
  const otp = await generate(['-generate-otp']);
  assert.match(otp, /^[0-9A-Za-z]{28}$/);
  const { nonce } = JSON.parse(await generate(['-init', `-otp=${otp}`, '-format=json']));
  let encoded = '';
  for (const key of b.keys.slice(0, b.threshold))
    encoded = JSON.parse(await generate([`-nonce=${nonce}`, '-format=json', '-'], key)).encoded_token;
  const operation = await generate([`-decode=${encoded}`, `-otp=${otp}`]);
  assert.match(operation, /^hvs\./);
  const promoted = expectExit(
    await b.cli(['write', 'sys/replication/dr/secondary/promote', `dr_operation_token=${operation}`], {
      token: '',
    }),
  );
  assert.match(promoted.stderr, warningBlock(W3));
  await until('B serves', async () => (await b.statusOf('sys/health', '')) === 200);
}

/** Step 4. */
export async function demotePrimary(a: Site): Promise<void> {
  const demoted = expectExit(await a.cli(['write', '-f', 'sys/replication/dr/primary/demote']));
  assert.match(demoted.stderr, warningBlock(W4));
  await until('A is a secondary', async () => (await a.drStatus()).mode === 'secondary');
}

/** Step 5. */
export async function disablePrimary(b: Site): Promise<void> {
  const disabled = expectExit(await b.cli(['write', '-f', 'sys/replication/dr/primary/disable']));
  assert.match(disabled.stderr, warningBlock(W5));
}
