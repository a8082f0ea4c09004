/** tools/coverage/vault-fields.txt and openbao-fields.txt are what the real servers declare; `UPDATE=1` writes them. */

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { BACKENDS } from '@holdfast/core/backends/backends';
import { namesIn, TCP_LISTENER, UNIX_LISTENER } from '../../../tools/coverage/peer-settings.ts';
import { fieldLinesIn, OPENBAO_FIELDS, VAULT_FIELDS } from '../../../tools/coverage/vault-fields.ts';
import { needOpenBao, needVault, must as run } from '../../../tools/need.ts';
import { vaultServer } from './openbao/beside.ts';

const HEAD = `# From the server of Vault 2.0.1, GET sys/internal/specs/openapi, with a mount of each type that Holdfast has.
# tests/proof/hosts/vault-fields.test.ts compares them.
`;

/** Those that every server has, kv, which has two versions, oidc, which is jwt, and openldap, which is ldap. */
const NOT_BY_NAME = ['token', 'cubbyhole', 'identity', 'kv', 'oidc', 'openldap'];

test("the list of Vault's fields is that of its server", async (t) => {
  const { must } = await vaultServer(t);
  await mountEach(must, NOT_BY_NAME);
  compare(VAULT_FIELDS, HEAD, fieldLinesIn(await must('GET', 'sys/internal/specs/openapi')));
});

const OPENBAO_HEAD = `# From the server of OpenBao 2.7, GET sys/internal/specs/openapi, with a mount of each built-in type that Holdfast has.
# tests/proof/hosts/vault-fields.test.ts compares them. The first line is added: OpenBao accepts that field without effect.
token roles/{role_name} update token_strictly_bind_ip
`;

/** OpenBao has them as external plugins. */
const NOT_IN_OPENBAO = [...NOT_BY_NAME, 'aws', 'github', 'ldap'];

test("the list of OpenBao's fields is that of its server", async (t) => {
  const { must } = await vaultServer(t, undefined, needOpenBao());
  await must('DELETE', 'sys/mounts/secret');
  await mountEach(must, NOT_IN_OPENBAO);
  const document = await must('GET', 'sys/internal/specs/openapi');
  // In the whole document, JWT roles and CEL roles share the name of one schema.
  const { openapi } = await must('GET', 'auth/jwt/role/a?help=1');
  Object.assign(document.components.schemas, openapi.components.schemas);
  document.paths['/auth/jwt/role/{name}'] = openapi.paths['/role/{name}'];
  delete document.paths['/auth/jwt/cel/role/{name}'];
  compare(OPENBAO_FIELDS, OPENBAO_HEAD, fieldLinesIn(document));
});

/** A Go program contains the HCL name of each setting, but not its stanza. Those of a listener begin like this. */
const OF_LISTENER =
  /^(?:tls|x_forwarded|max_(?:json|request|token)|http|proxy_protocol|socket|redact|cors|unauthenticated|disable_unauthed)_/;
/** Settings of the agent's `vault` stanza. */
const OF_OTHERS = ['tls_server_name', 'tls_skip_verify'];

test('each listener setting in the programs of Vault and OpenBao has a decision', () => {
  const decided = new Set([...namesIn(TCP_LISTENER), ...namesIn(UNIX_LISTENER), ...OF_OTHERS]);
  for (const program of [needVault(), needOpenBao()]) {
    const tags = run('grep', ['--text', '--only-matching', '--extended-regexp', 'hcl:"[a-z0-9_]+', program]);
    const names = new Set(tags.split(/\n?hcl:"|\n/).filter((name) => OF_LISTENER.test(name)));
    assert.ok(names.has('x_forwarded_for_hop_skips'));
    assert.deepEqual(
      [...names].filter((name) => !decided.has(name)),
      [],
    );
  }
});

async function mountEach(
  must: Awaited<ReturnType<typeof vaultServer>>['must'],
  except: readonly string[],
): Promise<void> {
  for (const { kind, name, routes } of BACKENDS.filter(
    ({ name, delegate }) => !delegate && !except.includes(name),
  ))
    await must('POST', `sys/${kind === 'auth' ? 'auth' : 'mounts'}/${routes[0]?.endpoint.backend}`, {
      type: name,
    });
  for (const version of ['1', '2'])
    await must('POST', `sys/mounts/kv-v${version}`, { type: 'kv', options: { version } });
}

function compare(file: string, head: string, lines: readonly string[]): void {
  const text = `${head}${lines.join('\n')}\n`;
  if (process.env['UPDATE']) writeFileSync(file, text);
  assert.equal(readFileSync(file, 'utf8'), text);
}
