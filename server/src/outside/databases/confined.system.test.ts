import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DatabaseKind } from '@holdfast/core/base/databases';
import { scratchFolder } from '../../../../tools/scratch-folder.ts';
import { linkOperations } from './links.ts';

test("a confined target reaches no Unix socket and reads no file of the server's", async (t) => {
  const folder = scratchFolder(t, 'holdfast-confined-');
  const tls = { isRequired: false, ca: '', certificate: '', key: '', serverName: '', skipsVerify: false };
  const login = { username: 'u', password: 'p', overridesUrl: false, tls, lifetimeMs: 0 };
  const cases: readonly [DatabaseKind, string, RegExp][] = [
    ['postgresql', `host=${folder} dbname=d`, /cannot use a Unix socket/],
    ['postgresql', `host=${folder} sslcert=${folder}/c sslkey=${folder}/k`, /cannot use TLS files/],
    ['postgresql', `host=${folder} sslrootcert=${folder}/ca`, /cannot use TLS files/],
    ['mysql', `u:p@unix(${folder}/socket)/d`, /cannot use a Unix socket/],
  ];
  for (const [kind, url, refusal] of cases) {
    await assert.rejects(linkOperations.connect(1, { kind, url, ...login, isConfined: true }), refusal);
    await assert.rejects(linkOperations.connect(1, { kind, url, ...login }), /cannot connect to/);
  }
});
