import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULTS, mergeSettings } from './settings.ts';
import type { SourceRequest } from './source.ts';
import { sourceSettings } from './source-settings.ts';

const KEYS = { aws_access_key_id: 'STORED', aws_secret_access_key: 'stored', aws_session_token: 'session' };
const OWN = { aws_access_key_id: 'OWN', aws_secret_access_key: 'own' };
const PLACE = { aws_s3_bucket: 'backups', aws_s3_endpoint: 's3.test' };
const MOVES = [
  { aws_s3_endpoint: 'other.test' },
  { aws_s3_endpoint: 'http://s3.test' },
  { aws_s3_disable_tls: true },
  { aws_s3_ca_certificate: 'another CA' },
  { aws_s3_force_path_style: false },
];

function settingsOf(given: object, order: object) {
  const stored = mergeSettings(DEFAULTS, given);
  // A request has undefined for each field that it leaves out.
  return sourceSettings(stored, order as SourceRequest, [stored], undefined);
}

test('stored credentials go only to the stored endpoint', () => {
  const stored = { ...PLACE, ...KEYS };
  for (const move of [...MOVES, { aws_s3_endpoint: '' }]) {
    for (const part of [{}, { aws_access_key_id: 'OWN' }, { aws_secret_access_key: 'own' }])
      assert.throws(() => settingsOf(stored, { ...move, ...part }), /only at its stored endpoint/);
    assert.partialDeepStrictEqual(settingsOf(stored, { ...move, ...OWN }), { ...OWN, aws_session_token: '' });
  }
  for (const [given, order] of [
    [{ ...stored, storage_type: 'local', path_prefix: '/backups' }, { storage_type: 'aws-s3' }],
    [{ ...stored, aws_s3_force_path_style: false }, { aws_s3_bucket: 'other' }],
    [{ ...stored, aws_s3_endpoint: '' }, { aws_s3_region: 'other.test' }],
  ] as const)
    assert.throws(() => settingsOf(given, order), /only at its stored endpoint/);
  for (const order of [{}, PLACE, { aws_s3_bucket: 'replica', path_prefix: 'old' }])
    assert.partialDeepStrictEqual(settingsOf(stored, order), KEYS);
});

test("the server's own credentials go only to AWS and to endpoints that are configured for them", () => {
  for (const move of MOVES) assert.throws(() => settingsOf(PLACE, move), /permission denied/);
  const none = { aws_access_key_id: '', aws_secret_access_key: '', aws_session_token: '' };
  assert.throws(() => settingsOf({ ...PLACE, ...KEYS }, none), /permission denied/);
  assert.throws(() => settingsOf({ path_prefix: '/b' }, { storage_type: 'aws-s3', ...PLACE }), /denied/);
  for (const order of [{ aws_s3_bucket: 'replica' }, { aws_s3_endpoint: '', aws_s3_region: 'eu-west-1' }])
    assert.partialDeepStrictEqual(settingsOf(PLACE, order), order);
});
