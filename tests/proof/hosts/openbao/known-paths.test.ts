/** The second list that docs/reference/coverage.md compares with is that of OpenBao's real server; `UPDATE=1` writes it. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { KNOWN_PATHS, knownPathsIn } from '../../../../tools/coverage/known-paths.ts';
import { openBao } from './beside.ts';

/** With raft, because only then its endpoints are there. */
const storage = (folder: string) => `
storage "raft" {
  path    = "${folder}"
  node_id = "a"
}
cluster_addr = "https://127.0.0.1:0"
`;

test('the list of known paths is that of the server', async (t) => {
  const server = await openBao(t, storage);
  const ask = async (method: string, path: string, body?: object) => {
    const { status, json } = await server.ask({ method, path, body, token: server.rootToken, headers: {} });
    assert.ok(status < 300, `${method} ${path}: ${status}`);
    return json;
  };
  const { data } = await ask('GET', 'sys/plugins/catalog');
  for (const type of data.auth) await ask('POST', `sys/auth/${type}`, { type });
  for (const type of data.secret) await ask('POST', `sys/mounts/${type}`, { type });
  await ask('POST', 'sys/mounts/kv2', { type: 'kv', options: { version: '2' } });
  const lines = knownPathsIn(await ask('GET', 'sys/internal/specs/openapi?generic_mount_paths=true'));
  const written = readFileSync(KNOWN_PATHS, 'utf8');
  // The comment at the top stays.
  const begin = written.lastIndexOf('\n#');
  const head = written.slice(0, written.indexOf('\n', begin + 1) + 1);
  if (process.env['UPDATE']) writeFileSync(KNOWN_PATHS, `${head}${lines.join('\n')}\n`);
  assert.equal(readFileSync(KNOWN_PATHS, 'utf8'), `${head}${lines.join('\n')}\n`);
});
