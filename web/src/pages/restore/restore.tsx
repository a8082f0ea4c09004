/**
 * Restores a Vault or OpenBao snapshot, which converts its data, or does a dry run of that. During the restore the cluster
 * reports itself as sealed, and the page in `pending.tsx` replaces this one.
 */
import { type ConversionStatus, hasEnded } from '@holdfast/api/conversion-status';
import {
  sysStorageRaftConversion,
  sysStorageRaftSnapshotConvert,
  sysStorageRaftSnapshotDryRun,
} from '@holdfast/api/endpoints/sys-storage-raft';
import { useState } from 'react';
import { call, sendFile } from '../../api/call.ts';
import { hasStatus } from '../../api/server-error.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { usePollWhile, useTypedRead } from '../../api/use-typed-read.ts';
import { RESTORED } from '../../cluster/labels.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import { clusterStore, refresh, warningsStore } from '../../cluster/watch.ts';
import { Button } from '../../components/button.tsx';
import { CheckboxField, TextArea } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { Card, ErrorNotice, Notice, PageHeader } from '../../components/page.tsx';
import { ShareForm } from '../../components/share-form.tsx';
import { bytesText } from '../../components/time.ts';
import { useSending } from '../../components/use-sending.ts';
import { RoleButton } from '../replication/role-button.tsx';
import { ConversionProgress, sentenceOf } from './progress.tsx';
import { type Excluding, pathsIn, Report } from './report.tsx';

const DRY_RUN = `sys/${sysStorageRaftSnapshotDryRun.path}`;
const CONVERT = `sys/${sysStorageRaftSnapshotConvert.path}`;

export default function Restore() {
  const whyNot = useDenialReason([DRY_RUN, CONVERT]);
  const [file, setFile] = useState<File>();
  const [excluded, setExcluded] = useState('');
  const [keepsClosed, setKeepsClosed] = useState(false);
  const reading = useTypedRead<ConversionStatus>(sysStorageRaftConversion);
  const isAbsent = hasStatus(reading.error, 404);
  const status = isAbsent ? undefined : reading.data;
  const isRunning = status !== undefined && !hasEnded(status);
  usePollWhile(isRunning && status.keys === undefined, reading);
  const exclude = pathsIn(excluded);
  const choices = { exclude, keep_closed: keepsClosed ? ['true'] : [] };
  const lacks = isRunning ? 'A dry run is in progress.' : file ? undefined : 'Choose a file.';
  const dryRun = async (): Promise<void> => {
    if (file) await sendFile(sysStorageRaftSnapshotDryRun, file, choices).finally(reading.again);
  };
  const restore = async (): Promise<void> => {
    if (file)
      await sendFile(sysStorageRaftSnapshotConvert, file, choices).finally(() =>
        refresh().then(reading.again),
      );
    // With an auto seal the restore may complete before any status poll shows it, so announce the success here.
    if (clusterStore.get().seal?.restore === undefined) warningsStore.set([RESTORED]);
  };
  return (
    <>
      <PageHeader title="Restore a Vault snapshot" crumbs={[{ to: '/storage/raft', label: 'Raft storage' }]}>
        Replaces all data of this cluster with that of a Vault Community or OpenBao cluster. Its clients keep
        their tokens and leases, and its key holders their shares.
      </PageHeader>
      <Card title="Snapshot">
        <Form
          submit="Start a dry run"
          why={whyNot(DRY_RUN, 'update') ?? lacks}
          act={dryRun}
          cancel={
            file &&
            !isRunning && (
              <RoleButton
                label="Restore"
                why={whyNot(CONVERT, 'update')}
                title={(here) => `Replace all data of ${here}?`}
                confirm="Restore"
                act={restore}
              >
                <p>
                  Its secrets, tokens and key shares are replaced by those of <code>{file.name}</code> (
                  {bytesText(file.size)}){exclude.length > 0 && `, without ${exclude.join(', ')}`}. You are
                  logged out, and the cluster is sealed until the source's key shares or auto seal open the
                  snapshot.
                </p>
                <p>Stop the source first. Otherwise both clusters revoke and rotate the same credentials.</p>
              </RoleButton>
            )
          }
        >
          <label className="file">
            <span>
              Snapshot file, from <code>vault operator raft snapshot save</code>
            </span>
            <input type="file" onChange={(event) => setFile(event.target.files?.[0])} />
          </label>
          <TextArea
            label="Excluded paths"
            optional
            rows={2}
            value={excluded}
            onChange={setExcluded}
            help="Namespaces, mounts or items to leave out, one per line. A dry run changes nothing, and lists what cannot be converted."
          />
          <CheckboxField
            label="Keep what cannot be converted"
            checked={keepsClosed}
            onChange={setKeepsClosed}
            help="It is stored encrypted, with its leases, and serves no client."
          />
        </Form>
      </Card>
      {!isAbsent && <ErrorNotice error={reading.error} title="The report cannot be read" />}
      {status && (
        <Run
          key={status.id}
          status={status}
          again={reading.again}
          excluding={{ paths: exclude, set: (paths) => setExcluded(paths.join('\n')) }}
        />
      )}
    </>
  );
}

function Run({
  status,
  excluding,
  again,
}: {
  readonly status: ConversionStatus;
  readonly excluding: Excluding;
  readonly again: () => void;
}) {
  const { id, keys, report, dry_run } = status;
  const { busy, failure, send } = useSending();
  const isAnnounced = useCluster().seal?.restore !== undefined && !dry_run;
  const cancel = () => send(() => call(sysStorageRaftConversion, 'delete', { id }).then(again));
  return (
    <Card
      title={dry_run ? 'Dry run' : 'Last restore'}
      actions={
        (isAnnounced || !hasEnded(status)) && (
          <Button busy={busy} onClick={() => void cancel()}>
            {dry_run ? 'Cancel the dry run' : 'Dismiss'}
          </Button>
        )
      }
    >
      <ErrorNotice error={failure} />
      {hasEnded(status) ? (
        <Outcome status={status} />
      ) : keys ? (
        <ShareForm
          label={`${keys.kind === 'recovery' ? 'Recovery' : 'Unseal'} key of ${keys.namespace ?? 'the source'}`}
          count={keys}
          submit={(key) => call(sysStorageRaftConversion, 'update', { id, key }).finally(again)}
        />
      ) : (
        <ConversionProgress progress={status} />
      )}
      {report && <Report report={report} excluding={excluding} />}
    </Card>
  );
}

function Outcome({ status }: { readonly status: ConversionStatus }) {
  if (!status.report?.blockers.length)
    return (
      <Notice tone={status.state === 'completed' ? 'success' : 'danger'} live title={sentenceOf(status)} />
    );
  return (
    <Notice tone="warning" live title="Some data cannot be converted, which stops the restore.">
      Nothing was changed. Exclude each blocker, or remove it from the source and take a new snapshot.
    </Notice>
  );
}
