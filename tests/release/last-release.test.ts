import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';

const RULES = `What a release returned must not change:
- A new field in a response of Vault's API goes through laterFields (core/src/model/logical/later-fields.ts), unless it appears only with a new feature.
- A new warning keeps the status: return warned().
- A released message keeps its first words.
- A deliberate break needs an entry in tests/release/corrections.ts, and its upgrade step in CHANGELOG.md.`;

test('this build keeps the statuses, exit codes, fields, labels, values and defaults of the last release', (t) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts')], {
    encoding: 'utf8',
  });
  assert.equal(status, 0, `${stdout}${stderr}\n${RULES}`);
  assert.ok(Number(/Compared (\d+) steps/.exec(stdout)?.[1]) > 3000, stdout);
  t.diagnostic(stdout.trim());
});
