import assert from 'node:assert/strict';
import { test } from 'node:test';
import { callText } from './call-text.ts';

const origin = 'https://eu:8200';

test('a read names the namespace, and quotes what a shell would interpret', () => {
  assert.deepEqual(callText({ origin, namespace: 'pay' }, { verb: 'read', path: 'db/creds/$a b' }), {
    cli: "holdfast read -namespace=pay -address=https://eu:8200 'db/creds/$a b'",
    api: 'curl -H "X-Vault-Token: $VAULT_TOKEN" https://eu:8200/v1/pay/db/creds/%24a%20b',
  });
});

test('a body goes through standard input, and a write without one is forced', () => {
  const input = `<<'END'\n{\n  "a": "x\\nEND"\n}\nEND`;
  const body = { a: 'x\nEND' };
  assert.deepEqual(callText({ origin }, { verb: 'write', path: 'login', body, needsNoToken: true }), {
    cli: `holdfast write -address=https://eu:8200 login - ${input}`,
    api: `curl -X POST --data-binary @- https://eu:8200/v1/login ${input}`,
  });
  assert.match(callText({ origin }, { verb: 'write', path: 'sys/rotate' }).cli, / -f sys\/rotate$/);
});
