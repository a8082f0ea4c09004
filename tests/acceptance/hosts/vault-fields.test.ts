/** tools/coverage/vault-fields.txt is what Vault's real server declares; `UPDATE=1` writes it. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { BACKENDS } from '@holdfast/core/backends/backends';
import { fieldLinesIn, VAULT_FIELDS } from '../../../tools/coverage/vault-fields.ts';
import { vaultServer } from './vault-server.ts';

const HEAD = `# From the server of Vault 2.0.1, GET sys/internal/specs/openapi, with a mount of each type that Holdfast has.
# tests/acceptance/hosts/vault-fields.test.ts compares them.
`;

/** Those that every server has, kv, which has two versions, oidc, which is jwt, and openldap, which is ldap. */
const NOT_BY_NAME = ['token', 'cubbyhole', 'identity', 'kv', 'oidc', 'openldap'];

test("the list of Vault's fields is that of its server", async (t) => {
  const { must } = await vaultServer(t);
  for (const { kind, name, routes } of BACKENDS.filter(({ name }) => !NOT_BY_NAME.includes(name)))
    await must('POST', `sys/${kind === 'auth' ? 'auth' : 'mounts'}/${routes[0]?.endpoint.backend}`, {
      type: name,
    });
  for (const version of ['1', '2'])
    await must('POST', `sys/mounts/kv-v${version}`, { type: 'kv', options: { version } });
  const text = `${HEAD}${fieldLinesIn(await must('GET', 'sys/internal/specs/openapi')).join('\n')}\n`;
  if (process.env['UPDATE']) writeFileSync(VAULT_FIELDS, text);
  assert.equal(readFileSync(VAULT_FIELDS, 'utf8'), text);
});
