import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { DEFAULTS, mergeSettings } from '@holdfast/core/backup/settings';
import { Workspace } from '../../../../tools/cluster/workspace.ts';
import { Bucket } from '../../backup/s3/bucket.ts';
import { s3Sessions } from '../../witness/s3.ts';
import { listening, withVariables } from '../testing/proxies.ts';
import { Credentials } from './credentials.ts';

test('a backup and the witness go on without a failure after the credentials file was replaced', async (t) => {
  const file = join(new Workspace(t, 'credentials').folder, 'credentials');
  let valid = '';
  const renew = (key: string) => {
    valid = key;
    writeFileSync(
      file,
      `[default]\naws_access_key_id=${key}\naws_secret_access_key=s\naws_session_token=t\n`,
    );
  };
  withVariables(t, {
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ACCESS_KEY_ID: '',
    AWS_CONFIG_FILE: '/dev/null',
    AWS_SHARED_CREDENTIALS_FILE: file,
  });
  const server = createServer(({ headers }, response) =>
    headers.authorization?.includes(`Credential=${valid}/`)
      ? response.writeHead(200, { etag: '"1"' }).end('<ListBucketResult></ListBucketResult>')
      : response.writeHead(400).end('<Error><Code>ExpiredToken</Code><Message>No.</Message></Error>'),
  );
  const aws_s3_endpoint = `http://127.0.0.1:${await listening(t, server)}`;
  const settings = mergeSettings(DEFAULTS, { aws_s3_bucket: 'bucket', aws_s3_endpoint });
  const [bucket, witness] = [new Bucket(settings, t.signal), s3Sessions(settings)()];
  for (const key of ['FIRST', 'SECOND', 'THIRD']) {
    renew(key);
    const [record, page] = await Promise.all([witness.read('record'), bucket.list('', '')]);
    assert.deepEqual([record?.version, page.files], ['"1"', []]);
  }
  valid = 'NONE';
  await assert.rejects(witness.read('record'), /ExpiredToken/);
});

test('credentials are kept until shortly before they expire', async () => {
  let [asked, lifeMs] = [0, 60_000];
  const credentials = new Credentials(() => async () => ({
    accessKeyId: `${++asked}`,
    secretAccessKey: 's',
    expiration: new Date(Date.now() + lifeMs),
  }));
  const ids = [(await credentials.get()).accessKeyId];
  lifeMs = 3_600_000;
  for (let n = 0; n < 2; n++) ids.push((await credentials.get()).accessKeyId);
  assert.deepEqual(ids, ['1', '2', '2']);
});
