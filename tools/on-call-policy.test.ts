import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ON_CALL, ON_CALL_POLICY, ON_CALL_TTL } from '@holdfast/api/operator-policies';
import { ROOT } from './layers.ts';

const page = (name: string) => readFileSync(join(ROOT, 'docs', name), 'utf8');

test('the manual has the policy and the token of a generated deployment', () => {
  assert.equal(/policy write failover - <<'END'\n(.*?)^END$/ms.exec(page('guide.md'))?.[1], ON_CALL_POLICY);
  assert.ok(page('on-call-token.md').includes(`token create -role=${ON_CALL} -ttl=${ON_CALL_TTL} `));
});
