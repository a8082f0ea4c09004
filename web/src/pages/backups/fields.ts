/** How the forms of backups lay out a destination and a schedule. The fields of a bucket show only for a bucket. */
import type { FieldLayout } from '../../forms/form-fields.tsx';
import type { EndpointFormState } from '../../forms/use-endpoint-form.ts';

const BUCKET = [
  'aws_s3_bucket',
  'aws_s3_region',
  'aws_s3_endpoint',
  'aws_access_key_id',
  'aws_secret_access_key',
];
const SCHEDULE = ['interval', 'increment_interval', 'verify_interval', 'retain'];
const FIRST = ['storage_type', 'path_prefix'];

export function backupFields({ fields, typed }: EndpointFormState): FieldLayout {
  const isBucket = typed['storage_type'] === 'aws-s3';
  const names = fields.map(({ name }) => name);
  const elsewhere = isBucket ? [] : names.filter((name) => name.startsWith('aws_'));
  return {
    elsewhere,
    labels: {
      path_prefix: isBucket ? 'Prefix' : 'Directory',
      aws_s3_bucket: 'Bucket',
      aws_s3_region: 'Region',
      aws_s3_endpoint: 'Endpoint',
      aws_access_key_id: 'Access key ID',
      aws_secret_access_key: 'Secret access key',
      interval: 'Full backup every',
      increment_interval: 'Incremental backup every',
      verify_interval: 'Restore test every',
      retain: 'Full backups to keep',
    },
    help: {
      storage_type: 'An S3-compatible bucket survives the loss of this server.',
      path_prefix: isBucket
        ? 'Put before the names of the files.'
        : 'On the active node. Created if it does not exist.',
      interval: 'A restore starts from the last full backup.',
      increment_interval: 'Limits what a restore can lose. 0 disables them.',
      verify_interval: 'Restores the files into a scratch server. 0 disables it.',
      retain: 'Older ones are deleted with their incremental backups.',
    },
    required: ['storage_type', isBucket ? 'aws_s3_bucket' : 'path_prefix'],
    groups: [
      { title: 'S3', folded: false, names: isBucket ? BUCKET : [] },
      { title: 'Schedule', folded: false, names: SCHEDULE.filter((name) => names.includes(name)) },
    ],
    more: names.filter((name) => ![...FIRST, ...BUCKET, ...SCHEDULE].includes(name)),
  };
}
