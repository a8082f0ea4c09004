import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { describe, workspace } from '@holdfast/server/deploy/testing/example';
import { run } from '../../../run.ts';
import { pretendedHost } from '../../../testing/pretended-host.ts';

test('a refusal and a dry run write nothing, and missing certificates are no success', async (t) => {
  const { folder, path, write, read } = workspace(t);
  const generate = async (more: string, ...flags: string[]) => {
    write('d.hcl', describe({ more }));
    const host = pretendedHost({});
    const code = await run(host, 'holdfast', ['operator', 'deploy', 'generate', ...flags, path('d.hcl')]);
    return `${code} ${host.out()}${host.err()}`;
  };
  assert.match(
    await generate('config { log_level = "loud" }'),
    /^1 \S+d.hcl:7:10: "log_level" must be .*\n$/,
  );
  assert.match(await generate('', '-dry-run'), /^0 .*create {2}nodes\/a1.test\/\n.*nothing was written/s);
  assert.deepEqual(readdirSync(folder), ['d.hcl']);
  const json = await generate('tls { ca = "external" }', '-format=json', `-out=${path('out')}`);
  assert.match(json, /^2 /);
  assert.deepEqual(Object.keys(JSON.parse(json.slice(2)).changes[0]).sort(), [
    'action',
    'diff',
    'path',
    'reason',
  ]);
  assert.match(read('out/requests/a1.test.csr'), /BEGIN CERTIFICATE REQUEST/);
});
