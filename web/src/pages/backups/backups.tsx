/** The backup schedules, each with its state and recovery window. */
import type { Endpoint } from '@holdfast/api';
import {
  type BackupRow,
  type BackupTask,
  type DestinationState,
  NODE_ACCESS_TEXT,
  OF_ORIGINAL_TEXT,
  type RecoveryWindow,
  type RestoreTestResult,
} from '@holdfast/api/backup';
import { sysBackupConfig, sysBackupRun, sysBackupVerify } from '@holdfast/api/endpoints/sys-backup';
import { shellWord } from '@holdfast/api/shell-word';
import { useSearchParams } from 'wouter';
import { call } from '../../api/call.ts';
import { useDenialReason } from '../../api/use-denial-reason.ts';
import { type ReadResult, useRead } from '../../api/use-read.ts';
import { usePollWhile } from '../../api/use-typed-read.ts';
import { Ago } from '../../components/ago.tsx';
import { Button, ButtonLink } from '../../components/button.tsx';
import { callText } from '../../components/call-text.ts';
import { Calls, useTarget } from '../../components/calls.tsx';
import {
  Card,
  Empty,
  ErrorNotice,
  Loading,
  Notice,
  PageHeader,
  Progress,
  Rows,
  Tag,
} from '../../components/page.tsx';
import { bytesText, countedText, msText, utcText } from '../../components/time.ts';
import { useNow } from '../../components/use-now.ts';
import { useSending } from '../../components/use-sending.ts';
import { backupRoute } from '../../route-paths.ts';
import { Figures } from '../replication/figures.tsx';
import { BACKUP_PATH, useBackups } from './use-backups.ts';
import { backupStatusLabel, recoveryStartText, WINDOW_WARNINGS, windowsText } from './words.ts';

const TASKS: Readonly<Record<BackupTask, string>> = {
  full: 'Taking a full backup',
  increment: 'Taking an incremental backup',
  verify: 'Running a restore test',
};

const FAILURES: Readonly<Record<DestinationState, string>> = {
  ok: 'The last backup failed.',
  empty: 'The last backup failed.',
  incomplete: 'Files of this backup are missing or corrupt.',
  unknown: 'The destination cannot be read.',
};

export default function Backups() {
  const status = useBackups();
  const { data, error, loading, again } = status;
  const [search] = useSearchParams();
  const created = data?.backups.find((row) => row.name === search.get('new'));
  const example = created ?? data?.backups[0];
  return (
    <>
      <PageHeader
        title="Backups"
        actions={
          <>
            <ButtonLink to="/secrets/recover" needs={{ path: 'sys/recovery/' }}>
              Recover an item
            </ButtonLink>
            <ButtonLink to="/backups/restore" needs={{ path: `${BACKUP_PATH}restore`, change: true }}>
              Restore
            </ButtonLink>
            <ButtonLink
              to="/backups/create"
              kind="primary"
              needs={{ path: `${BACKUP_PATH}config/`, change: true }}
            >
              Schedule a backup
            </ButtonLink>
          </>
        }
      >
        The server verifies each backup with a restore test: it restores the files into a scratch server and
        compares Merkle roots.
      </PageHeader>
      <ErrorNotice error={error} title="The backups cannot be read" />
      {loading && <Loading what="Loading the backups" />}
      {data?.backups.length === 0 && (
        <Empty title="No backup is scheduled">
          Backups are written to a directory on the server or an S3-compatible bucket.
        </Empty>
      )}
      {created && <FirstBackup row={created} status={status} />}
      {data?.backups.map((row) => (
        <Backup key={row.name} row={row} again={again} />
      ))}
      {example && <BackupCommands name={example.name} />}
    </>
  );
}

function Backup({ row, again }: { readonly row: BackupRow; readonly again: () => void }) {
  const { name, running, proof } = row;
  const isUnknown = row.destination_state === 'unknown';
  const { tone, text } = backupStatusLabel([row], useNow());
  const paths = { run: `${BACKUP_PATH}run/${name}`, verify: `${BACKUP_PATH}verify/${name}` };
  const whyNot = useDenialReason(Object.values(paths));
  const { failure, send } = useSending();
  const begin = (endpoint: Endpoint): void => void send(() => call(endpoint, 'update', { name }).then(again));
  return (
    <Card title={name} actions={<Tag tone={tone}>{text}</Tag>}>
      {row.of_original && (
        <Notice tone="warning" title="This backup does not run.">
          {OF_ORIGINAL_TEXT}
        </Notice>
      )}
      {row.last_error !== '' && (
        <Notice tone="danger" title={FAILURES[row.destination_state]} runbook="backups-are-failing">
          <p>Correct the cause below. The server retries by itself.</p>
          <p className="api-text">{row.last_error}</p>
        </Notice>
      )}
      {proof?.passed === false && (
        <Notice
          tone="danger"
          title={`The restore test of ${utcText(proof.time)} failed.`}
          runbook="backups-are-failing"
        >
          <p>This backup may not restore. Correct the cause below, and press Verify now.</p>
          <p className="api-text">{proof.error}</p>
        </Notice>
      )}
      {row.recovery_window?.warnings.map(({ kind, message, remedy }) => (
        <Notice key={kind} tone="warning" title={`${WINDOW_WARNINGS[kind]}.`}>
          {message} {remedy}
        </Notice>
      ))}
      {row.gaps.map(({ next_file, from, to }) => (
        <Notice key={next_file} tone="warning" title="The backup has a gap.">
          The writes {from && `after ${utcText(from)} `}up to {utcText(to)} cannot be restored. The first file
          after the gap is <code>{next_file}</code>.
        </Notice>
      ))}
      {row.retention_warning !== '' && (
        <Notice tone="warning" title="Expired files are not deleted.">
          {row.retention_warning}
        </Notice>
      )}
      <Figures
        figures={[
          { term: 'Last restore test', value: <Ago time={row.last_verified} /> },
          { term: 'Last backup', value: isUnknown ? 'unknown' : <Ago time={row.last_backup} /> },
          isUnknown
            ? { term: 'Size', value: 'unknown' }
            : { term: 'Size', value: bytesText(row.bytes), help: countedText(row.files, 'file') },
        ]}
      />
      <Rows
        rows={[
          { term: 'Destination', value: <code>{row.url}</code> },
          { term: 'Recovery window', value: isUnknown ? 'unknown' : windowsText(row.windows) },
          ...(row.recovery_window ? windowRows(row.recovery_window) : []),
          { term: 'Next full backup', value: utcText(row.next_full) },
          proof?.passed && { term: 'Restore test', value: restoreTestText(proof) },
        ]}
      />
      <ErrorNotice error={failure} />
      <div className="form-actions">
        <Button
          why={whyNot(paths.run, 'update', 'sudo')}
          busy={row.tasks.includes('full')}
          onClick={() => begin(sysBackupRun)}
        >
          Back up now
        </Button>
        <Button
          why={whyNot(paths.verify, 'update', 'sudo')}
          busy={row.tasks.includes('verify')}
          onClick={() => begin(sysBackupVerify)}
        >
          Verify now
        </Button>
        <ButtonLink to={backupRoute(name)} needs={{ path: `${BACKUP_PATH}config/${name}` }}>
          Settings
        </ButtonLink>
      </div>
      <p className="help">Verify now runs a restore test, which leaves this cluster's data as it is.</p>
      {running !== null && (
        <Progress
          label={TASKS[running.task]}
          done={running.percent}
          total={100}
          text={`${running.percent} %`}
        />
      )}
    </Card>
  );
}

function windowRows({ from, from_any_node, from_current_keys, nodes }: RecoveryWindow) {
  const access = nodes.map(({ node, access }) => (
    <div key={node}>
      <code>{node}</code> {NODE_ACCESS_TEXT[access]}
    </div>
  ));
  const ofNodes = [
    { term: 'After an election', value: recoveryStartText(from_any_node) },
    { term: 'Standby nodes', value: <div>{access}</div> },
  ];
  const ofKeys = {
    term: 'On a new server, with the current key shares',
    value: recoveryStartText(from_current_keys),
  };
  return [...(nodes.length > 0 ? ofNodes : []), ...(from_current_keys === from ? [] : [ofKeys])];
}

function restoreTestText({ entries, duration_ms, root }: RestoreTestResult): string {
  return `A scratch server restored ${countedText(entries, 'entry', 'entries')} in ${msText(duration_ms)}. Merkle root ${root.slice(0, 12)} matches.`;
}

/** The commands for a backup, for monitoring and runbooks. */
function BackupCommands({ name }: { readonly name: string }) {
  const { origin } = useTarget();
  const cli = `VAULT_ADDR=${shellWord(origin)} holdfast operator dr backup`;
  const status = callText({ origin }, { verb: 'read', path: `${BACKUP_PATH}status` });
  const body = { name, dry_run: true };
  const restore = callText({ origin }, { verb: 'write', path: `${BACKUP_PATH}restore`, body });
  return (
    <Card title="Commands">
      <Calls title="Check the status" calls={{ ...status, cli: `${cli} status` }} />
      <Calls
        title="Preview a restore"
        calls={{ ...restore, cli: `${cli} restore -dry-run ${shellWord(name)}` }}
      />
      <p className="help">
        The status command exits with 2 after a failure. Without the dry run, a restore replaces the data of
        this cluster without asking. Add <code>-time</code> for point-in-time recovery.
      </p>
    </Card>
  );
}

/** Follows a new schedule through its first backup and restore test. */
function FirstBackup({ row, status }: { readonly row: BackupRow; readonly status: ReadResult }) {
  const isManual = useRead(sysBackupConfig, { name: row.name }).answer?.data['verify_interval'] === 0;
  // The backup's own card reports a failure.
  const hasFailed = row.last_error !== '' || row.proof?.passed === false;
  const isVerified = row.proof?.passed === true;
  usePollWhile(!hasFailed && !isVerified && !isManual, status);
  if (hasFailed) return null;
  if (isVerified) {
    return (
      <Notice tone="success" live title="The first backup was taken and verified.">
        Keep the unseal or recovery keys as long as the files, and in another place.
      </Notice>
    );
  }
  return (
    <Notice live title="The schedule is saved.">
      {row.last_backup === ''
        ? 'The server is taking the first full backup.'
        : `The first backup was taken. ${isManual ? 'Scheduled restore tests are disabled.' : 'Its restore test is next.'}`}
    </Notice>
  );
}
