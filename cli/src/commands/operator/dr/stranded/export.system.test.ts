import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../../../run.ts';
import { fakeServer } from '../../../../testing/fake-server.ts';
import { pretendedHost } from '../../../../testing/pretended-host.ts';

const SETS = '/v1/sys/replication/dr/secondary/stranded';
const DISABLED = '{"errors":["path disabled in replication DR secondary mode"]}';

async function outcome(address: string, ...args: string[]) {
  const host = pretendedHost({ env: { VAULT_ADDR: address, VAULT_TOKEN: 'root' } });
  const code = await run(host, 'holdfast', ['operator', 'dr', 'stranded', ...args]);
  return { code, out: host.out(), err: host.err() };
}

test('an export prints a line of JSON for each write, of all pages, with numbers as they are', async () => {
  await using server = await fakeServer();
  const page = (records: string, next: string) => ({
    status: 200,
    body: `{"data":{"id":"s","records":[${records}],"next_index":${next}}}`,
  });
  const one = '{"index":7,"path":"secret/data/a","value":{"n":12345678901234567890}}';
  const two = '{"index":9,"path":null,"value":null}';
  server.answer(`GET ${SETS}/s/records?from=0&limit=500`, page(one, '8'));
  server.answer(`GET ${SETS}/s/records?from=8&limit=500`, page(two, 'null'));
  const { code, out } = await outcome(server.address, 'export', '-dr-token=op', '-id=s');
  assert.equal(code, 0);
  assert.equal(out, `${one}\n${two}\n`);
  assert.deepEqual(
    server.takeAsked().map(({ headers }) => headers['x-vault-token']),
    ['op', 'op'],
  );
});

test('an export needs the ID of one existing stranded set', async () => {
  await using server = await fakeServer();
  assert.match((await outcome(server.address, 'export')).err, /-id flag/);
  assert.match((await outcome(server.address, 'export', '-id=a', 'b')).err, /given twice/);
  assert.match((await outcome(server.address, 'export', '-id=a')).err, /No stranded set: a/);
});

for (const args of [[], ['s'], ['-yes', '-drop', 's'], ['export', '-id=s']]) {
  test(`"operator dr stranded ${args.join(' ')}" on a DR secondary says that it needs a DR operation token`, async () => {
    await using server = await fakeServer();
    for (const at of ['', '/s', '/s/records?from=0&limit=500']) {
      const path = `/v1/sys/replication/dr/stranded${at}`;
      for (const method of ['GET', 'DELETE']) {
        server.answer(`${method} ${path}`, { status: 400, body: DISABLED });
      }
    }
    const { code, err } = await outcome(server.address, ...args);
    assert.equal(code, 2);
    assert.match(err, /DR secondary: pass a DR operation token with -dr-token/);
    assert.match(err, /holdfast operator dr token/);
  });
}

test('a primary that was replaced asks for the token, too', async () => {
  await using server = await fakeServer();
  const body = '{"errors":["this cluster is fenced: another cluster was promoted"]}';
  server.answer('GET /v1/sys/replication/dr/stranded', { status: 503, body });
  const { code, err } = await outcome(server.address);
  assert.equal(code, 2);
  assert.match(err, /replaced by another primary: pass a DR operation token with -dr-token/);
  assert.match(err, /holdfast operator dr token/);
});
