/** Every command of the five-step guide, typed literally. `a` is a node of the first primary, `b` of its secondary. */
import assert from 'node:assert/strict';
import { until } from '../../tools/cluster/node.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { type Site, W1, W2, W3, W4, W5 } from './site.ts';

/** The block that the CLI prints to stderr: lines of at most 78 columns, two spaces of indent. */
function warningBlock(text: string): RegExp {
  const words = text.split(' ').map((word) => word.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
  return new RegExp(
    `^WARNING! The following warnings were returned from Vault:\\n\\n  \\* ${words.join('\\s+')}\\n`,
  );
}

/** Step 1. Returns the activation token. */
export async function enablePrimary(a: Site): Promise<string> {
  const enable = await a.cli(['write', '-f', 'sys/replication/dr/primary/enable']);
  assert.equal(enable.status, 0, enable.stderr);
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
  const secondary = await b.cli([
    'write',
    'sys/replication/dr/secondary/enable',
    `token=${jwt}`,
    `ca_file=${a.node.tls.caFile}`,
  ]);
  assert.equal(secondary.status, 0, secondary.stderr);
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
  const otp = (
    await b.cli(['operator', 'generate-root', '-dr-token', '-generate-otp'], { token: '' })
  ).stdout.trim();
  assert.match(otp, /^[0-9A-Za-z]{28}$/);
  const init = await b.cli(
    ['operator', 'generate-root', '-dr-token', '-init', `-otp=${otp}`, '-format=json'],
    { token: '' },
  );
  const { nonce } = JSON.parse(init.stdout);
  let encoded = '';
  for (const key of b.keys.slice(0, b.threshold)) {
    const given = await b.cli(
      ['operator', 'generate-root', '-dr-token', `-nonce=${nonce}`, '-format=json', '-'],
      { token: '', stdin: key },
    );
    assert.equal(given.status, 0, given.stderr);
    encoded = JSON.parse(given.stdout).encoded_token;
  }
  const decoded = await b.cli(
    ['operator', 'generate-root', '-dr-token', `-decode=${encoded}`, `-otp=${otp}`],
    { token: '' },
  );
  const operation = decoded.stdout.trim();
  assert.match(operation, /^hvs\./);
  const promoted = await b.cli(
    ['write', 'sys/replication/dr/secondary/promote', `dr_operation_token=${operation}`],
    { token: '' },
  );
  assert.equal(promoted.status, 0, promoted.stderr);
  assert.match(promoted.stderr, warningBlock(W3));
  await until(
    'B serves',
    async () => (await b.call('GET', 'sys/health', undefined, { token: '' })).status === 200,
  );
}

/** Step 4. */
export async function demotePrimary(a: Site): Promise<void> {
  const demoted = await a.cli(['write', '-f', 'sys/replication/dr/primary/demote']);
  assert.equal(demoted.status, 0, demoted.stderr);
  assert.match(demoted.stderr, warningBlock(W4));
  await until('A is a secondary', async () => (await a.drStatus()).mode === 'secondary');
}

/** Step 5. */
export async function disablePrimary(b: Site): Promise<void> {
  const disabled = await b.cli(['write', '-f', 'sys/replication/dr/primary/disable']);
  assert.equal(disabled.status, 0, disabled.stderr);
  assert.match(disabled.stderr, warningBlock(W5));
}
