/** A restore in two steps: a dry run shows which point in time the files reach, then the user confirms with the cluster's name. */
import type { BackupRestored, BackupRow } from '@holdfast/api/backup';
import { OLDER_RESTORE_TEXT } from '@holdfast/api/conditions/released';
import { sysBackupFiles, sysBackupRestore } from '@holdfast/api/endpoints/sys-backup';
import { typedTime } from '@holdfast/api/typed-time';
import { useState } from 'react';
import { Link } from 'wouter';
import { call, type Json } from '../../api/call.ts';
import { dataOf } from '../../api/use-typed-read.ts';
import { warningsStore } from '../../cluster/watch.ts';
import { ButtonLink } from '../../components/button.tsx';
import { CheckboxField, SelectField, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { Card, Loading, Notice, PageHeader, Progress } from '../../components/page.tsx';
import { bytesText, countedText, utcText } from '../../components/time.ts';
import { FormFields } from '../../forms/form-fields.tsx';
import { initialInput, valuesToSend } from '../../forms/model.ts';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { serverNow } from '../../session/server-clock.ts';
import { useIsBeforeCopies } from '../dr/use-reports.ts';
import { RoleButton } from '../replication/role-button.tsx';
import { backupFields } from './fields.ts';
import { INVALID_TIME, timeHelp } from './typed-time.ts';
import { BACKUP_CRUMBS, useBackups } from './use-backups.ts';
import { windowsText } from './words.ts';

const DESTINATION = Object.keys(sysBackupFiles.fields).filter((name) => name !== 'name');

const SHARES_REPLACED =
  'Afterwards only the unseal or recovery keys of the backup work. Make sure that their holders still have them.';
const SHARES = [
  {
    value: '',
    label: 'Unchanged since the backup',
    help: 'The restore is refused if the backup has other key shares.',
    fields: {},
  },
  {
    value: 'current',
    label: 'Keep the current key shares',
    help: 'For a time before a rekey of this cluster.',
    fields: { keep_keys: true },
  },
  {
    value: 'backup',
    label: 'Use the key shares of the backup',
    help: `For a new server, which may seal itself after the restore. This is force: it overrides the check that the backup was made with the keys of this cluster. ${SHARES_REPLACED}`,
    fields: { force: true },
  },
] as const;

export default function Restore() {
  const { data, loading } = useBackups();
  const [restored, setRestored] = useState<BackupRestored>();
  return (
    <>
      <PageHeader
        title="Restore a backup"
        crumbs={BACKUP_CRUMBS}
        actions={
          <ButtonLink to="/storage/raft/restore" needs={{ path: 'sys/storage/raft/', change: true }}>
            Restore a Vault snapshot
          </ButtonLink>
        }
      >
        A restore returns the whole cluster to a point in time: secrets, roles and policies. Revocations,
        auditing, backups and key versions stay as they are. You can also{' '}
        <Link href="/secrets/recover">recover one secret, mount or namespace</Link>.
      </PageHeader>
      {loading && <Loading what="Loading the backups" />}
      {!loading && restored === undefined && (
        <RestoreForm backups={data?.backups ?? []} onDone={setRestored} />
      )}
      {restored !== undefined && (
        <Notice tone="success" live title={`This cluster was restored to ${utcText(restored.restored_to)}.`}>
          <p>
            You can <Link href="/replication/dr/recovery">put back selected writes</Link> made after that
            time.
          </p>
        </Notice>
      )}
      {restored?.warnings?.map((warning) => (
        <Notice key={warning} tone="warning" title="The restore returned a warning.">
          {warning}
        </Notice>
      ))}
    </>
  );
}

type Done = { readonly onDone: (restored: BackupRestored) => void };

function RestoreForm({ backups, onDone }: Done & { readonly backups: readonly BackupRow[] }) {
  const [name, setName] = useState(backups[0]?.name ?? '');
  // A relative time such as "10m ago" is resolved when it is typed, so that the result of the dry run stays valid.
  const [{ text, time }, setTime] = useState<{ readonly text: string; readonly time?: number | undefined }>({
    text: '',
  });
  const isEmpty = text.trim() === '';
  const [chosen, setChosen] = useState('');
  const shares = SHARES.find(({ value }) => value === chosen) ?? SHARES[0];
  const [revives, setRevives] = useState(false);
  const [planned, setPlanned] = useState<{ readonly asked: string; readonly plan: BackupRestored }>();
  const form = useEndpointForm({
    endpoint: sysBackupFiles,
    operation: 'update',
    fields: DESTINATION,
    initial: { storage_type: 'local' },
  });
  const source = name === '' ? valuesToSend(form.fields, form.typed, initialInput(form.fields)) : { name };
  const fields = {
    ...source,
    ...shares.fields,
    ...(revives && { revive_credentials: true }),
    ...(time !== undefined && { time: new Date(time).toISOString() }),
  };
  const requestKey = JSON.stringify([fields, isEmpty]);
  const windows = windowsText(backups.find((row) => row.name === name)?.windows ?? []);
  const plan = async (): Promise<void> =>
    setPlanned({
      asked: requestKey,
      plan: dataOf(await call(sysBackupRestore, 'update', { ...fields, dry_run: true })),
    });
  return (
    <>
      <Card title="Backup and point in time">
        <Form
          submit="Show the plan"
          why={isEmpty || time !== undefined ? undefined : INVALID_TIME}
          act={plan}
        >
          <SelectField
            label="Backup"
            value={name}
            onChange={setName}
            options={[
              ...backups.map((row) => ({ value: row.name, label: row.name })),
              { value: '', label: 'Another directory or bucket' },
            ]}
          />
          {name === '' && <FormFields form={form} {...backupFields(form)} />}
          <TextField
            label="Point in time"
            optional
            value={text}
            onChange={(typed) => setTime({ text: typed, time: typedTime(typed, serverNow())?.time })}
            placeholder="2026-03-01 03:12:08 UTC"
            help={`${isEmpty ? 'Leave empty for the latest backup.' : timeHelp(time, serverNow())}${windows && ` This backup covers ${windows}.`}`}
          />
          <SelectField
            label="Key shares"
            value={shares.value}
            onChange={setChosen}
            options={SHARES}
            help={shares.help}
          />
          <CheckboxField
            label="Revive revoked credentials"
            checked={revives}
            onChange={setRevives}
            help="Only to undo a mass revocation. Leaked tokens and passwords work again too."
          />
        </Form>
      </Card>
      {planned?.asked === requestKey && (
        <ConfirmRestore plan={planned.plan} fields={fields} onDone={onDone} />
      )}
    </>
  );
}

function ConfirmRestore({
  plan,
  fields,
  onDone,
}: Done & { readonly plan: BackupRestored; readonly fields: Json }) {
  const [running, setRunning] = useState(false);
  const progress = useBackups(running).data?.restoring;
  const moment = utcText(plan.restored_to);
  const isOlder = useIsBeforeCopies();
  const restore = async (): Promise<void> => {
    setRunning(true);
    // There may be a newer backup by now, so the request names the time that the plan showed.
    const answer = await call(
      sysBackupRestore,
      'update',
      { time: plan.restored_to, ...fields },
      { patient: true },
    ).finally(() => setRunning(false));
    // Report the outcome in the global warnings, because the restore may seal the cluster or end this session, which closes this
    // page.
    const restored = dataOf<BackupRestored>(answer);
    warningsStore.set(
      restored.awaits_keys
        ? [`Enter the keys of the backup to restore this cluster to ${moment}.`, ...(restored.notices ?? [])]
        : restored.sealed
          ? [`This cluster was restored to ${moment}. Unseal it with the keys of the backup.`]
          : restored.replaced
            ? [
                `This cluster was restored to ${moment}. Log in with a token of the backup.`,
                ...(restored.notices ?? []),
              ]
            : answer.warnings,
    );
    onDone(restored);
  };
  return (
    <Card title={`Restore to ${moment}`}>
      <p>
        The server reads {countedText(plan.files, 'file')} ({bytesText(plan.bytes)}), and verifies the Merkle
        root before it changes anything.
      </p>
      <p className="help">{plan.warnings?.join(' ')}</p>
      <div className="form-actions">
        <RoleButton
          label="Restore"
          title={(here) => `Restore ${here} to ${moment}?`}
          confirm="Restore"
          act={restore}
        >
          <p>
            All later writes are undone, also on DR secondaries. Tokens created later stop working.
            {isOlder === false &&
              ` Credentials that were revoked later ${fields['revive_credentials'] ? 'work again' : 'stay revoked'}.`}
          </p>
          {isOlder && <Notice tone="warning">{OLDER_RESTORE_TEXT}</Notice>}
          {fields['force'] === true && <p>{SHARES_REPLACED}</p>}
          {running && (
            <Progress
              label="Restoring"
              done={progress?.done_bytes ?? 0}
              total={progress?.total_bytes ?? 0}
              text={bytesText(progress?.done_bytes ?? 0)}
            />
          )}
        </RoleButton>
      </div>
    </Card>
  );
}
