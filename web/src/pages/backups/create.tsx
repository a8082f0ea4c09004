/** The page that creates a backup schedule. */
import type { BackupStatus } from '@holdfast/api/backup';
import { sysBackupConfig } from '@holdfast/api/endpoints/sys-backup';
import { itemExists } from '../../api/item-exists.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { ButtonLink } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { Card, Loading, Notice, PageHeader } from '../../components/page.tsx';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { proposedName } from '../replication/proposed-name.ts';
import { backupFields } from './fields.ts';
import { BACKUP_CRUMBS, BACKUP_PATH, useBackups } from './use-backups.ts';

const DEFAULTS = {
  storage_type: 'local',
  interval: '24h',
  increment_interval: '1m',
  verify_interval: '24h',
  retain: 7,
};

export default function CreateBackup() {
  const { data, loading } = useBackups();
  return (
    <>
      <PageHeader title="Schedule a backup" crumbs={BACKUP_CRUMBS}>
        The server tests the destination, takes the first backup and verifies it with a restore test. The
        files can be decrypted only with this cluster's keys.
      </PageHeader>
      {loading ? <Loading what="Loading the backups" /> : <NewBackup status={data} />}
    </>
  );
}

/** The form of a new schedule. `status` is undefined when the token cannot read it. */
function NewBackup({ status }: { readonly status: BackupStatus | undefined }) {
  const go = useGo();
  const existingNames = status?.backups.map((row) => row.name) ?? [];
  const proposed = proposedName('nightly', existingNames);
  const suggested = status?.suggested_directory ?? '';
  // Two schedules cannot share their files.
  const directory = suggested && `${suggested}/${proposed}`;
  const typed = useDraft('name', proposed);
  const name = typed.value.trim();
  const form = useEndpointForm({
    endpoint: sysBackupConfig,
    operation: 'update',
    initial: { ...DEFAULTS, path_prefix: directory },
    values: { name },
  });
  const whyNot = useDenial(name === '' ? undefined : `${BACKUP_PATH}config/${name}`, 'sudo');
  const isProposed = directory !== '' && form.typed['path_prefix'] === directory;
  // When the storage type changes, clear or restore the proposed directory, which makes no sense as a bucket prefix.
  const type: typeof form.type = (field, value) => {
    form.type(field, value);
    if (field !== 'storage_type') return;
    if (value === 'aws-s3' && isProposed) form.type('path_prefix', '');
    if (value === 'local' && form.typed['path_prefix'] === '') form.type('path_prefix', directory);
  };
  return (
    <Card title="New backup">
      <CheckedForm
        form={{ ...form, type }}
        {...backupFields(form)}
        submit="Save"
        why={name === '' ? 'Enter a name.' : whyNot}
        before={async () => {
          if (await itemExists(sysBackupConfig, { name }))
            throw new Error('A backup with this name already exists.');
        }}
        onDone={() => go(`/backups?new=${encodeURIComponent(name)}`)}
        after={
          isProposed && (
            <Notice tone="warning" title="The proposed directory is on this server.">
              It may share a disk with the data. To survive the loss of either, mount a network file system
              there, or use an S3 bucket.
            </Notice>
          )
        }
        cancel={<ButtonLink to="/backups">Cancel</ButtonLink>}
      >
        <TextField label="Name" value={typed.value} onChange={typed.set} />
      </CheckedForm>
    </Card>
  );
}
