/** Stranded sets: list, show, drop. The same on a primary, with a login, and on a DR secondary, with its token. */
import { useCluster } from '../../cluster/use-cluster.ts';
import { UiLink } from '../../components/ui-link.tsx';
import '../../components/daily.css';
import {
  sysReplicationDrSecondaryStranded,
  sysReplicationDrSecondaryStrandedRecords,
  sysReplicationDrSecondaryStrandedSet,
} from '@holdfast/api/endpoints/sys-replication';
import { useState } from 'react';
import { Link, useLocation, useSearchParams } from 'wouter';
import { call } from '../../api/call.ts';
import { useRead } from '../../api/use-read.ts';
import { refresh } from '../../cluster/watch.ts';
import { ActionRow, ActionsCard } from '../../components/action-row.tsx';
import { Button, ButtonLink } from '../../components/button.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card, Empty, ErrorNotice, Loading, Notice, Rows, Table, Tag } from '../../components/page.tsx';
import { agoText, clockText, countedText, numberText, utcText } from '../../components/time.ts';
import { useNow } from '../../components/use-now.ts';
import { ExportSet } from './export-set.tsx';
import { mountsOf, parseChanges, parseSets, type StrandedSet } from './stranded.ts';
import { writesOf } from './stranded-writes.ts';
import { type ReplicationType, TYPES } from './types.ts';

export type StrandedAccess = {
  readonly type: ReplicationType;
  /** A DR secondary's operation token. Undefined on other clusters, which use the session's token. */
  readonly operationToken?: string;
  /** Paths of engines by their UUIDs, as far as they are known. */
  readonly mounts: ReadonlyMap<string, string>;
  /** Why sets cannot be dropped. */
  readonly whyNotDrop?: string | undefined;
  /** Why their values are not given out. */
  readonly whyNotExport?: string | undefined;
};

function endpointsOf({ type, operationToken }: StrandedAccess) {
  return operationToken === undefined
    ? {
        list: TYPES[type].stranded,
        set: TYPES[type].strandedSet,
        records: TYPES[type].strandedRecords,
        options: {},
      }
    : {
        list: sysReplicationDrSecondaryStranded,
        set: sysReplicationDrSecondaryStrandedSet,
        records: sysReplicationDrSecondaryStrandedRecords,
        options: { token: operationToken },
      };
}

export function StrandedSets(access: StrandedAccess) {
  const [search] = useSearchParams();
  const { list, options } = endpointsOf(access);
  const { answer, error, loading, again } = useRead(list, {}, options);
  const sets = answer === undefined ? [] : parseSets(answer.data);
  const requestedId = search.get('set');
  const shown = sets.find((set) => set.id === requestedId);
  if (loading) return <Loading what="Loading the stranded sets" />;
  if (error !== undefined) return <ErrorNotice error={error} title="The stranded sets cannot be read" />;
  if (requestedId === null) return <List type={access.type} sets={sets} />;
  if (shown === undefined) return <SetNotFound />;
  return <OneSet key={shown.id} set={shown} access={access} onDropped={again} />;
}

function List({ type, sets }: { readonly type: ReplicationType; readonly sets: readonly StrandedSet[] }) {
  const [path] = useLocation();
  const now = useNow();
  return (
    <Card title="Stranded writes on this cluster">
      <p className="help">
        These writes existed only on a former primary, and were kept when it became a secondary. Review them,
        and <PutBackLink type={type} />. Drop the stranded set if you leave any out.
      </p>
      {sets.length === 0 ? (
        <Empty title="This cluster has no stranded writes">
          Other clusters may have some: the Lost writes page of the primary lists them all.
        </Empty>
      ) : (
        <ItemTable label="Stranded sets" items={sets}>
          {(set) => ({
            key: set.id,
            Set: (
              <Link href={`${path}?set=${encodeURIComponent(set.id)}`}>
                <code>{set.id}</code>
              </Link>
            ),
            WAL: logText(set),
            Entries: numberText(set.changes),
            Written: writtenText(set),
            Kept: agoText(set.kept, now),
            'Complete?': <CompletenessTag set={set} />,
          })}
        </ItemTable>
      )}
    </Card>
  );
}

function PutBackLink({ type }: { readonly type: ReplicationType }) {
  const { dr, performance, screen } = useCluster();
  const words = 'put back on the primary those that you still need';
  const isPerformanceSecondary = type === 'performance' && performance?.mode === 'secondary';
  if (screen === 'app' && !isPerformanceSecondary) return 'put back above those that you still need';
  const primary = isPerformanceSecondary ? performance.primaries[0]?.api_address : dr?.serving?.api_address;
  return primary ? (
    <UiLink address={primary} page={`replication/${type}/recovery`}>
      {words}
    </UiLink>
  ) : (
    words
  );
}

function logText(set: StrandedSet): string {
  if (set.records === 0) return 'no WAL entries';
  return `${numberText(set.firstIndex)} to ${numberText(set.lastIndex)}`;
}

function writtenText({ firstTime, lastTime }: StrandedSet): string {
  if (firstTime === '') return '–';
  return `${utcText(firstTime)} to ${clockText(lastTime, Date.parse(firstTime))}`;
}

function CompletenessTag({ set }: { readonly set: StrandedSet }) {
  return set.complete ? <Tag tone="success">Complete</Tag> : <Tag tone="warning">Partial</Tag>;
}

function SetNotFound() {
  const [path] = useLocation();
  return (
    <Empty title="There is no such stranded set" action={<ButtonLink to={path}>All sets</ButtonLink>}>
      It was dropped, or it is kept on another cluster.
    </Empty>
  );
}

const CHANGES_PER_PAGE = 200;

function OneSet({
  set,
  access,
  onDropped,
}: {
  readonly set: StrandedSet;
  readonly access: StrandedAccess;
  readonly onDropped: () => void;
}) {
  const [path, go] = useLocation();
  const endpoints = endpointsOf(access);
  const now = useNow();
  return (
    <>
      <Card title={`Stranded set ${set.id}`} actions={<ButtonLink to={path}>All sets</ButtonLink>}>
        {!set.complete && (
          <Notice tone="warning" title="The stranded set is incomplete.">
            <p>
              The WAL of this cluster no longer had all of these writes. The last state of each key is kept.
              Earlier states are lost.
            </p>
          </Notice>
        )}
        <Rows
          rows={[
            { term: 'WAL entries', value: `${numberText(set.records)} (${logText(set)})` },
            {
              term: 'Entries',
              value: numberText(set.changes),
              help: 'Counted at the storage level. Most secret writes produce two: data and metadata.',
            },
            { term: 'Written', value: writtenText(set) },
            {
              term: 'Kept',
              value: set.kept && `${agoText(set.kept, now)} (${utcText(set.kept)})`,
            },
            {
              term: 'Epoch',
              value: numberText(set.epoch),
              help: 'The epoch of the primary that wrote them.',
            },
          ]}
        />
      </Card>
      <Changes set={set} access={access} />
      <ActionsCard title="Stranded set actions">
        <ExportSet
          set={set}
          endpoint={endpoints.records}
          options={endpoints.options}
          why={access.whyNotExport}
        />
        <ActionRow title="Drop" text="Permanently deletes the stranded set and its values.">
          <ActionButton
            label="Drop set"
            danger
            why={access.whyNotDrop}
            title="Drop the stranded set?"
            confirm="Drop"
            typed={set.id}
            act={async () => {
              await call(endpoints.set, 'delete', { id: set.id }, endpoints.options);
              go(path);
              onDropped();
              await refresh();
            }}
          >
            <p>
              {countedText(set.changes, 'entry', 'entries')} that no primary has will be permanently lost.
              This cannot be undone.
            </p>
          </ActionButton>
        </ActionRow>
      </ActionsCard>
    </>
  );
}

function Changes({ set, access }: { readonly set: StrandedSet; readonly access: StrandedAccess }) {
  const [from, setFrom] = useState(0);
  const endpoints = endpointsOf(access);
  const { answer, error, loading } = useRead(
    endpoints.set,
    { id: set.id, from, limit: CHANGES_PER_PAGE },
    endpoints.options,
  );
  const { changes, next } = parseChanges(answer?.data ?? {});
  const mounts = new Map([...mountsOf(changes), ...access.mounts]);
  return (
    <Card title="What was written">
      <p className="help">
        Only paths and times are shown. The values stay encrypted until the set is exported.
      </p>
      <ErrorNotice error={error} title="The changes cannot be read" />
      {loading && <Loading what="Loading the changes" />}
      {answer !== undefined && (
        <Table label="Changes" columns={['Time', 'Operation', 'What']}>
          {writesOf(changes, mounts).map((write) => (
            <tr key={`${write.index} ${write.key}`}>
              <td className="nowrap">{utcText(write.time)}</td>
              <td>{write.deleted ? <Tag tone="warning">Delete</Tag> : <Tag>Write</Tag>}</td>
              <td>{write.what ?? <code className="storage-key">{write.key}</code>}</td>
            </tr>
          ))}
        </Table>
      )}
      {(from > 0 || next !== undefined) && (
        <div className="form-actions">
          <Button why={from > 0 ? undefined : 'These are the first.'} whyHidden onClick={() => setFrom(0)}>
            First changes
          </Button>
          <Button
            why={next === undefined ? 'These are the last.' : undefined}
            whyHidden
            onClick={() => next !== undefined && setFrom(next)}
          >
            Later changes
          </Button>
        </div>
      )}
    </Card>
  );
}
