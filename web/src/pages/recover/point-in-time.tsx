/**
 * Chooses the snapshot to recover from: the backup at a typed time, the backup just before a recent deletion, or a snapshot that
 * is already loaded.
 */
import '../../components/daily.css';
import { sysBackupLoad } from '@holdfast/api/endpoints/sys-backup';
import { sysRecoveryDeleted } from '@holdfast/api/endpoints/sys-recovery-deleted';
import { sysSnapshotLoad, sysSnapshotLoadId } from '@holdfast/api/endpoints/sys-snapshot-load';
import {
  isLoadOf,
  type LoadedSnapshotStatus,
  type LoadPoint,
  loadFields,
  pointBefore,
} from '@holdfast/api/loaded-snapshot';
import type { Deletions } from '@holdfast/api/recovery';
import { typedTime } from '@holdfast/api/typed-time';
import { useState } from 'react';
import { Link } from 'wouter';
import { call } from '../../api/call.ts';
import { dataOf, useTypedRead } from '../../api/use-typed-read.ts';
import { Button } from '../../components/button.tsx';
import { SelectField, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { ErrorNotice, Notice, Tag } from '../../components/page.tsx';
import { utcText } from '../../components/time.ts';
import { useSending } from '../../components/use-sending.ts';
import { inNamespace } from '../../session/namespace.ts';
import { serverNow } from '../../session/server-clock.ts';
import { INVALID_TIME, timeHelp } from '../backups/typed-time.ts';
import { useBackups } from '../backups/use-backups.ts';
import { windowsText } from '../backups/words.ts';

type Listed = { readonly key_info: Readonly<Record<string, LoadedSnapshotStatus>> };

export function PointInTime({ onLoad }: { readonly onLoad: (id: string, path?: string) => void }) {
  const status = useBackups();
  const listed = useTypedRead<Listed>(sysSnapshotLoad, {}, { operation: 'list' });
  const loaded = listed.error === undefined ? Object.values(listed.data?.key_info ?? {}) : [];
  const [name, setName] = useState('');
  const [text, setText] = useState('');
  const [id, setId] = useState('');
  const backups = status.data?.backups ?? [];
  const backup = backups.length === 1 ? backups[0] : backups.find((row) => row.name === name);
  const now = serverNow();
  const time = typedTime(text, now)?.time;
  const load = async (point: LoadPoint, path?: string): Promise<void> => {
    const found = loaded.find(
      (one) => isLoadOf(one, point) && [undefined, one.auto_config_name].includes(backup?.name),
    );
    const request = { name: backup?.name, ...loadFields(point) };
    onLoad(
      (found ?? dataOf<LoadedSnapshotStatus>(await call(sysBackupLoad, 'update', request))).snapshot_id,
      path,
    );
  };
  return (
    <>
      {status.data?.backups.length === 0 && (
        <Notice tone="warning" title="No backup is configured.">
          <p>
            <Link href={inNamespace('/backups/create', '')}>Schedule backups</Link> to recover from any later
            time. Load a snapshot file with <code>holdfast operator raft snapshot load</code>.
          </p>
        </Notice>
      )}
      <Form
        submit="Load the backup"
        failed="The backup cannot be loaded"
        why={disabledReason(text, time, now)}
        act={() => load({ time: time ?? now })}
      >
        {backups.length > 1 && (
          <SelectField
            label="Backup"
            value={backup?.name ?? ''}
            onChange={setName}
            options={[
              { value: '', label: 'Any that covers the time' },
              ...backups.map((row) => ({ value: row.name, label: row.name })),
            ]}
          />
        )}
        <TextField
          label="Point in time"
          value={text}
          onChange={setText}
          placeholder="03:12"
          help={timeHelp(time, now)}
        />
        {backup !== undefined && backup.windows.length > 0 && (
          <p className="help">Backed up so far: {windowsText(backup.windows)}.</p>
        )}
      </Form>
      <RecentDeletions load={load} />
      {loaded.length > 0 && <LoadedSnapshots loaded={loaded} onUse={onLoad} onUnloaded={listed.again} />}
      {status.error !== undefined && (
        <Form
          submit="Use this snapshot"
          secondary
          why={id.trim() === '' ? 'Enter an ID.' : undefined}
          act={async () => onLoad(id.trim())}
        >
          <TextField
            label="Snapshot ID"
            value={id}
            onChange={setId}
            help="If your token cannot load backups, ask an operator to load the time and send you its ID."
          />
        </Form>
      )}
    </>
  );
}

function disabledReason(text: string, time: number | undefined, now: number): string | undefined {
  if (text.trim() === '') return 'Enter a time.';
  if (time === undefined) return INVALID_TIME;
  return time > now ? 'This time is in the future.' : undefined;
}

function RecentDeletions({ load }: { readonly load: (point: LoadPoint, path: string) => Promise<void> }) {
  const deleted = useTypedRead<Deletions>(sysRecoveryDeleted).data?.deleted ?? [];
  const { busy, failure, send } = useSending();
  if (deleted.length === 0) return null;
  return (
    <div className="more stack">
      <h3>Recently deleted mounts and namespaces</h3>
      <ErrorNotice error={failure} title="The backup cannot be loaded" />
      <ItemTable label="Deletions" items={deleted} text={({ path }) => path}>
        {(one) => ({
          key: one.id,
          Path: (
            <>
              <strong className="wide-name">{one.path}</strong> {one.in_use && <Tag>Path in use</Tag>}
            </>
          ),
          Type: one.type,
          Deleted: utcText(one.time),
          Actions: (
            <Button
              busy={busy}
              aria-label={`Load the time before ${one.path} was deleted`}
              onClick={() => void send(() => load(pointBefore(one), one.path))}
            >
              Load the time before
            </Button>
          ),
        })}
      </ItemTable>
    </div>
  );
}

function LoadedSnapshots({
  loaded,
  onUse,
  onUnloaded,
}: {
  readonly loaded: readonly LoadedSnapshotStatus[];
  readonly onUse: (id: string) => void;
  readonly onUnloaded: () => void;
}) {
  const { busy, failure, send } = useSending();
  const unload = (snapshot_id: string) =>
    send(() => call(sysSnapshotLoadId, 'delete', { snapshot_id }).then(onUnloaded));
  return (
    <div className="more stack">
      <h3>Loaded snapshots</h3>
      <ErrorNotice error={failure} />
      <ItemTable label="Loaded snapshots" items={loaded}>
        {({ snapshot_id, time, auto_config_name, url, status }) => ({
          key: snapshot_id,
          'Data as of': utcText(time) || 'Unknown',
          Source: auto_config_name || url || 'Snapshot file',
          Status: <Tag tone={status === 'error' ? 'danger' : 'neutral'}>{status}</Tag>,
          Actions: (
            <span className="row-actions">
              <Button onClick={() => onUse(snapshot_id)}>Open</Button>
              <Button busy={busy} onClick={() => void unload(snapshot_id)}>
                Unload
              </Button>
            </span>
          ),
        })}
      </ItemTable>
    </div>
  );
}
