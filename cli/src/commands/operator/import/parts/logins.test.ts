import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pem } from '@holdfast/api/pem';
import { parseBody } from '../../../../client/secret.ts';
import { compactJson } from '../../../../output/json.ts';
import type { Tree } from '../../../../output/tree.ts';
import type { ImportContext, Sections } from '../section.ts';
import { jwt, kubernetes } from './logins.ts';

const [FIRST, SECOND] = [pem('PUBLIC KEY', 'AAAA'), pem('PUBLIC KEY', 'BBBB')];

/** What an import writes to `config`. `answers` are the source's by path, and `stored` is the entry in its sys/raw. */
async function imported(sections: Sections, answers: Record<string, object>, stored?: object) {
  const tree = (value: object = {}) => parseBody(JSON.stringify(value));
  const read = async (path: string) => tree(answers[path]);
  const notes: string[] = [];
  const place: ImportContext = Object({
    mount: '',
    source: { read, visible: read },
    target: { write: async (_path: string, body: Tree) => JSON.parse(compactJson(body)) },
    raw: stored && { json: async () => tree(stored) },
    report: { note: (_path: string, text: string) => notes.push(text) },
    holds: { checkPolicies: () => undefined },
  });
  for await (const { kind, load } of sections(place))
    if (kind === 'config') return { body: await (await load(kind))?.write(undefined), notes: notes.join() };
  return assert.fail('no configuration');
}

test('an import trusts the public keys that its source trusts', async () => {
  for (const [sections, field] of [
    [jwt, 'jwt_validation_pubkeys'],
    [kubernetes, 'pem_keys'],
  ] as const) {
    const config = { [field]: [FIRST + SECOND] };
    const ofVault = await imported(sections, { config, 'sys/seal-status': { version: '1.19.0' } });
    assert.deepEqual(ofVault.body, { [field]: [FIRST.trim()] });
    assert.match(ofVault.notes, /only its first PEM block/);
    const ofHoldfast = await imported(sections, { config, 'sys/policies/acl/default': { closed: false } });
    assert.deepEqual(ofHoldfast.body, config);
  }
});

test('a Google service account key arrives with -source-raw, and is reported as missing without', async () => {
  const config = { provider_config: { provider: 'gsuite', fetch_groups: true } };
  const stored = { provider_config: { ...config.provider_config, gsuite_service_account: '{}' } };
  assert.deepEqual(await imported(jwt, { config }, stored), { body: stored, notes: '' });
  assert.match((await imported(jwt, { config })).notes, /gsuite_service_account is not readable/);
});

test('an import says that a JWT needs an oid to fetch groups from Entra ID', async () => {
  const config = { provider_config: { provider: 'azure', fetch_groups: true } };
  assert.match((await imported(jwt, { config })).notes, /oid claim/);
});
