/** The page that recovers an item from a point in time. The URL holds the loaded snapshot and the chosen path. */
import { sysSnapshotLoadId } from '@holdfast/api/endpoints/sys-snapshot-load';
import type { LoadedSnapshotStatus } from '@holdfast/api/loaded-snapshot';
import { useState } from 'react';
import { useSearchParams } from 'wouter';
import { call } from '../../api/call.ts';
import { RETRY_MS, ServerError } from '../../api/server-error.ts';
import { usePollWhile, useTypedRead } from '../../api/use-typed-read.ts';
import { Ago } from '../../components/ago.tsx';
import { Button } from '../../components/button.tsx';
import { ErrorNotice, Loading, PageHeader, Progress, Rows } from '../../components/page.tsx';
import { Step } from '../../components/step.tsx';
import { utcText } from '../../components/time.ts';
import { useSending } from '../../components/use-sending.ts';
import { Changes } from './changes.tsx';
import { Plan } from './plan.tsx';
import { PointInTime } from './point-in-time.tsx';

const UNLOAD_TRIES_MAX = 10;

export default function Recover() {
  const [search, setSearch] = useSearchParams();
  const id = search.get('snapshot') ?? '';
  const path = search.get('path') ?? '';
  const [recoveries, setRecoveries] = useState(0);
  const [choices, setChoices] = useState(0);
  const reading = useTypedRead<LoadedSnapshotStatus>(
    sysSnapshotLoadId,
    { snapshot_id: id },
    { when: id !== '' },
  );
  const status = reading.error instanceof ServerError ? reading.error.status : undefined;
  const isGone = status === 400 || status === 404;
  const loaded = isGone ? undefined : reading.data;
  usePollWhile(loaded?.status === 'loading', reading);
  // A tenant may use a snapshot that an operator has loaded, but not read its status.
  const isDelegated = status === 403;
  const isReady = loaded?.status === 'ready' || isDelegated;
  const { busy, failure, send } = useSending();
  const unload = async (): Promise<void> => {
    await unloadWhenIdle(id, loaded?.status === 'loading');
    setSearch({});
  };
  const choose = (chosen: string): void => {
    setSearch({ ...Object.fromEntries(search), path: chosen }, { replace: true });
    setChoices(choices + 1);
  };
  return (
    <>
      <PageHeader title="Recover from a backup" crumbs={[{ to: '/secrets', label: 'Secrets' }]}>
        Get back a secret, key, role, policy, mount or namespace while the cluster serves. All other data
        stays as it is.
      </PageHeader>
      <Step number={1} title="Choose a time" state={isReady ? 'done' : 'current'}>
        {id === '' ? (
          <PointInTime
            onLoad={(snapshot, chosen = path) => setSearch({ snapshot, ...(chosen && { path: chosen }) })}
          />
        ) : (
          <>
            {reading.loading && <Loading what="Loading the status of the snapshot" />}
            {loaded && <Snapshot loaded={loaded} />}
            {isDelegated && <Rows rows={[{ term: 'Snapshot ID', value: <code>{id}</code> }]} />}
            {isGone && (
              <p role="alert">
                This snapshot is no longer loaded. It expired or was unloaded, or the active node has changed.
              </p>
            )}
            <ErrorNotice error={failure ?? (isGone || isDelegated ? undefined : reading.error)} />
            <div className="form-actions">
              <Button onClick={() => setSearch({})}>Choose another time</Button>
              {loaded && (
                <Button busy={busy} onClick={() => void send(unload)}>
                  {loaded.status === 'loading' ? 'Cancel' : 'Unload'}
                </Button>
              )}
            </div>
          </>
        )}
      </Step>
      <Step
        number={2}
        title="See what has changed"
        state={isReady ? (path === '' ? 'current' : 'done') : 'later'}
      >
        {isReady && !busy && <Changes key={`${id} ${recoveries}`} id={id} onChoose={choose} />}
      </Step>
      {isReady ? (
        <Plan
          key={`${id} ${choices} ${path}`}
          id={id}
          chosen={path}
          onRecovered={() => setRecoveries((count) => count + 1)}
        />
      ) : (
        <>
          <Step number={3} title="Review the dry run" state="later" />
          <Step number={4} title="Recover" state="later" />
        </>
      )}
    </>
  );
}

/**
 * Unloads the snapshot, with retries. The page has stopped listing changes, but the server may still be working on its last
 * request.
 */
async function unloadWhenIdle(snapshot_id: string, force: boolean): Promise<unknown> {
  for (let tries = 1; ; tries++) {
    try {
      return await call(sysSnapshotLoadId, 'delete', { snapshot_id, force });
    } catch (error) {
      if (!(error instanceof ServerError) || error.status !== 400 || tries === UNLOAD_TRIES_MAX) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

function Snapshot({ loaded }: { readonly loaded: LoadedSnapshotStatus }) {
  const { time, status, percent } = loaded;
  return (
    <>
      <Rows
        rows={[
          {
            term: 'Data as of',
            value: time && (
              <>
                <strong>{utcText(time)}</strong> (<Ago time={time} />)
              </>
            ),
          },
          {
            term: 'Snapshot ID',
            value: <code>{loaded.snapshot_id}</code>,
            help: `It takes disk space until you unload it, at most until ${utcText(loaded.expires_at)}.`,
          },
        ]}
      />
      {status === 'loading' && (
        <Progress label="Loading the backup" done={percent} total={100} text={`${percent}%`} />
      )}
      {status === 'error' && <ErrorNotice error={loaded.error} title="The backup cannot be loaded" />}
    </>
  );
}
