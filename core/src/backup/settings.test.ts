import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULTS, mergeSettings, NO_KEYS, settingsResponse, settingsToStore, urlOf } from './settings.ts';

const BUCKET = {
  aws_s3_bucket: 'backups',
  aws_access_key_id: 'id',
  aws_secret_access_key: 'hidden',
  aws_session_token: 'hidden',
};

test('a bucket takes both keys or none, keeps them through a change, and never shows them', () => {
  assert.equal(mergeSettings(DEFAULTS, { aws_s3_bucket: 'backups' }).storage_type, 'aws-s3');
  for (const half of [{ aws_access_key_id: '' }, { aws_secret_access_key: '' }])
    assert.throws(() => mergeSettings(DEFAULTS, { ...BUCKET, ...half }), /give both/);
  const changed = mergeSettings(mergeSettings(DEFAULTS, BUCKET), { path_prefix: '/a//b' });
  assert.deepEqual([changed.aws_secret_access_key, urlOf(changed)], ['hidden', 's3://backups/a/b/']);
  assert.doesNotMatch(JSON.stringify(settingsResponse(changed)), /hidden/);
});

test('no setting can address anything outside the bucket', () => {
  for (const wrong of [
    { path_prefix: 'a/../b' },
    { aws_s3_bucket: 'a/b' },
    { aws_s3_region: 'a/b' },
    { aws_s3_endpoint: 'https://user:password@s3.test' },
  ]) {
    assert.throws(
      () => mergeSettings(DEFAULTS, { ...BUCKET, ...wrong }),
      new RegExp(Object.keys(wrong).join()),
    );
  }
});

test('temporary credentials are refused, and those that an earlier release has stored are dropped', () => {
  const keys = { aws_access_key_id: 'AKIAHOST', aws_secret_access_key: 's' };
  const stored = settingsToStore(DEFAULTS, { aws_s3_bucket: 'backups', ...keys, aws_session_token: '' });
  for (const temporary of [{ aws_session_token: 't' }, { aws_access_key_id: 'ASIASHELL' }]) {
    assert.throws(() => settingsToStore(stored, { ...keys, ...temporary }), /temporary/);
    assert.partialDeepStrictEqual(settingsToStore({ ...stored, ...temporary }, { retain: 30 }), NO_KEYS);
  }
  assert.partialDeepStrictEqual(settingsToStore(stored, { retain: 30 }), keys);
  assert.partialDeepStrictEqual(settingsToStore(stored, { aws_access_key_id: '' }), NO_KEYS);
});
