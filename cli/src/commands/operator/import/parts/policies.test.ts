import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBody } from '../../../../client/secret.ts';
import { compactJson } from '../../../../output/json.ts';
import type { Tree } from '../../../../output/tree.ts';
import type { ImportContext } from '../section.ts';
import { policies } from './policies.ts';

type Answers = Record<string, object>;

const POLICY = { name: 'app', policy: 'path "a" { capabilities = ["read"] }' };

function server(answers: Answers) {
  const read = async (path: string) => parseBody(JSON.stringify(answers[path] ?? {}));
  const write = async (_path: string, body: Tree) => JSON.parse(compactJson(body));
  const self: object = { read, visible: read, write, list: async () => ['1.18.3'], root: () => self };
  return self;
}

/** What an import without sudo on its source writes to the policy. */
async function imported(source: Answers, target: Answers = {}) {
  const place: ImportContext = Object({
    mount: 'sys/',
    source: server({ 'sys/policies/acl/app': POLICY, ...source }),
    target: server(target),
    report: { note: () => undefined },
    holds: { checkPolicies: () => undefined },
  });
  const [section] = policies(place);
  return Object(await (await section?.load('app'))?.write(await section?.present?.('app')));
}

test('an import tells a Holdfast at the first API level from Vault', async () => {
  for (const version of ['1.18.3', '1.18.3+ent']) {
    const reporting = (info: object) => ({
      'sys/seal-status': { version },
      'sys/version-history': { key_info: { [version]: info } },
    });
    assert.equal((await imported(reporting({ releases: ['0.5.0'] }))).semantics, 'holdfast');
    assert.match((await imported(reporting({}))).semantics, /^vault/);
  }
});

test('a policy that expires is imported only into a server that obeys that', async () => {
  const source = { 'sys/policies/acl/app': { ...POLICY, version: 1, expiration: '2999-01-01T00:00:00Z' } };
  await assert.rejects(imported(source), /upgrade this server/);
  const written = await imported(source, { 'sys/features': { available: ['policy-settings'] } });
  assert.equal(written.expiration, '2999-01-01T00:00:00Z');
});

test('an import removes an expiration that the source does not have', async () => {
  assert.equal((await imported({})).ttl, undefined);
  const target = { 'sys/policies/acl/app': { ...POLICY, expiration: '2999-01-01T00:00:00Z' } };
  assert.equal((await imported({}, target)).ttl, 0);
});
