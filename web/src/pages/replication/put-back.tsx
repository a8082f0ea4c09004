/**
 * Lists stranded writes, and puts back those that the user selects. The server fetches them from the cluster that stores them.
 * Their values never reach the browser. A write is `ready` to be put back, in `conflict` with a later change here, already in
 * place (`same`), or was put back earlier (`done`).
 */

import { useEffect, useState } from 'react';
import { call } from '../../api/call.ts';
import { useDenial } from '../../api/use-denial-reason.ts';
import { dataOf, useTypedRead } from '../../api/use-typed-read.ts';
import type { StatusLabel } from '../../cluster/labels.ts';
import { noteRecoveryChange, recoveryChangesStore } from '../../cluster/recovery-changes.ts';
import { useCluster } from '../../cluster/use-cluster.ts';
import type { Cluster } from '../../cluster/watch.ts';
import { Button } from '../../components/button.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card, ErrorNotice, Loading, Notice, Tag } from '../../components/page.tsx';
import { type PickRow, PickTable } from '../../components/pick-table.tsx';
import { countedText, utcText } from '../../components/time.ts';
import { UiLink } from '../../components/ui-link.tsx';
import { type ReplicationType, TYPES } from './types.ts';

type KeptSet = { readonly id: string; readonly kept_by: string; readonly cause?: string };
type Sets = {
  readonly sets: readonly KeptSet[];
  readonly awaits_former_primary: boolean;
  readonly unreachable: readonly { readonly secondary: string; readonly reason: string }[];
};
type Write = {
  readonly path: string;
  readonly action: string;
  readonly time: string | null;
  readonly state: 'ready' | 'conflict' | 'same' | 'done';
  readonly name: string;
  readonly reason: string;
  readonly cas: string;
  /** It takes access away, but needs a decision. */
  readonly restricts?: boolean;
  /** A restore undid it, and nothing else is in its way. */
  readonly undone?: boolean;
};
type Unrestorable = {
  readonly kind: string;
  readonly reason: string;
  readonly paths: readonly { readonly path: string }[];
};
type Results = {
  readonly put_back: number;
  readonly results: readonly { readonly path: string; readonly result: string; readonly reason: string }[];
};

const NAMES_MAX = 5;
const UNDONE = 'a restore undid this, perhaps on purpose: select it to repeat it';

const STATES: Readonly<Record<Write['state'], StatusLabel>> = {
  ready: { text: 'Ready', tone: 'info' },
  conflict: { text: 'Conflict', tone: 'warning' },
  done: { text: 'Put back earlier', tone: 'neutral' },
  same: { text: 'In place', tone: 'success' },
};

export function PutBack({ type }: { readonly type: ReplicationType }) {
  const { data, error, loading } = useTypedRead<Sets>(TYPES[type].putBack);
  return (
    <>
      {data?.unreachable.map(({ secondary, reason }) => (
        <Notice key={secondary} tone="warning" title={`${secondary} may have more stranded writes.`}>
          The server could not query it: {reason}.
        </Notice>
      ))}
      {data?.sets.map((set) => (
        <OneSet key={set.id} type={type} set={set} />
      ))}
      {!data?.sets.length && (
        <Card title="Lost writes">
          {loading && <Loading what="Loading stranded writes" />}
          <ErrorNotice error={error} title="The stranded writes cannot be read" />
          {data !== undefined && <p>{emptyText(data)}</p>}
        </Card>
      )}
    </>
  );
}

function emptyText({ awaits_former_primary, unreachable }: Sets): string {
  if (awaits_former_primary)
    return 'The lost writes are unknown until the former primary rejoins this cluster. They will be listed here.';
  return unreachable.length > 0
    ? 'The lost writes are unknown while a secondary is unreachable.'
    : 'No cluster has stranded writes.';
}

function OneSet({
  type,
  set: { id, kept_by, cause },
}: {
  readonly type: ReplicationType;
  readonly set: KeptSet;
}) {
  const { data, error, loading, again } = useTypedRead<{
    readonly writes: readonly Write[];
    readonly left: readonly Unrestorable[];
    readonly unapplied_revocations: readonly string[] | null;
    readonly sole_keys: readonly string[] | null;
    readonly complete: boolean;
    readonly reason: string;
  }>(TYPES[type].putBackSet, { id });
  const whyNot = useDenial(`sys/replication/${type}/put-back/${id}`, 'update', 'sudo');
  const { picked, setPicked, settle, notices } = useBulkAction(data, again);
  const strandedPage = strandedPageOf(useCluster(), type, kept_by);
  const writes = data?.writes ?? [];
  const chosen = writes.filter(({ path, state }) => picked.has(path) && state !== 'same');
  const inConflict = new Set(
    writes.filter(({ state }) => state === 'conflict' || state === 'done').map(({ path }) => path),
  );
  const conflicts = chosen.filter(({ state }) => state !== 'ready').length;
  const putBack = async (): Promise<Outcome> => {
    // The request has one check-and-set value for each path. Sort the writes that would overwrite something last, so that their
    // value is the one sent.
    const last = chosen.toSorted(
      (one, other) => Number(one.state !== 'ready') - Number(other.state !== 'ready'),
    );
    const cas = Object.fromEntries(last.map((write) => [write.path, write.cas]));
    const fields = { id, paths: [...picked], cas };
    return outcomeOf(dataOf(await call(TYPES[type].putBackSet, 'update', fields, { patient: true })));
  };
  return (
    <Card
      title={
        cause === 'restore' ? 'Writes undone by a restore' : `Stranded writes on ${kept_by || 'this cluster'}`
      }
      actions={<code className="muted">{id}</code>}
    >
      {loading && <Loading what="Comparing the writes" />}
      <ErrorNotice error={error} title="The writes cannot be read" />
      {notices}
      {Boolean(data?.unapplied_revocations?.length) && (
        <Notice tone="warning" title="These revocations are not applied.">
          {data?.unapplied_revocations?.join(', ')}
        </Notice>
      )}
      {Boolean(data?.sole_keys?.length) && (
        <Notice tone="warning" title="These keys exist only in this stranded set.">
          {data?.sole_keys?.join(', ')}
        </Notice>
      )}
      {writes.length > 0 && (
        <PickTable
          label={`Writes of ${id}`}
          columns={['Path', 'Operation', 'Time', 'State']}
          rows={[...Map.groupBy(writes, ({ path }) => path)].map(([path, ofPath]) => rowOf(path, ofPath))}
          picked={picked}
          onPick={setPicked}
        />
      )}
      {writes.some(({ state }) => state !== 'same') && (
        <div className="form-actions">
          <Button
            onClick={() =>
              setPicked(
                new Set(
                  writes
                    .filter(({ path, state }) => state === 'ready' && !inConflict.has(path))
                    .map(({ path }) => path),
                ),
              )
            }
          >
            Select all without a conflict
          </Button>
          <ActionButton
            label="Put back"
            kind="primary"
            why={whyNot ?? (chosen.length === 0 ? 'Select writes first.' : undefined)}
            title={`Put back ${countedText(chosen.length, 'write')}?`}
            confirm="Put back"
            agree={
              conflicts === 0
                ? undefined
                : `Overwrite what this cluster has at ${countedText(conflicts, 'path')}`
            }
            act={() => settle(putBack)}
          >
            <p>
              The server reapplies each write with check-and-set. A path that has changed since this list was
              loaded is skipped.
            </p>
          </ActionButton>
        </div>
      )}
      {data !== undefined && data.left.length > 0 && <NotPutBack left={data.left} />}
      {strandedPage.address && (
        <p className="help">
          The set is dropped by itself once nothing is left. To give up the rest,{' '}
          <UiLink address={strandedPage.address} page={strandedPage.page}>
            drop the set on {kept_by}
          </UiLink>
          .
        </p>
      )}
    </Card>
  );
}

/** Returns the address and page at which the secondary `id` shows the stranded sets that it stores. */
function strandedPageOf({ dr, performance }: Cluster, type: ReplicationType, id: string) {
  if (type === 'dr')
    return {
      address: dr?.secondaries.find((row) => row.node_id === id)?.api_address,
      page: 'dr-secondary/stranded',
    };
  const secondaries = performance?.mode === 'primary' ? performance.secondaries : [];
  return {
    address: secondaries.find((row) => row.node_id === id)?.api_address,
    page: 'replication/performance/recovery',
  };
}

function NotPutBack({ left }: { readonly left: readonly Unrestorable[] }) {
  return (
    <ItemTable label="Lost writes that cannot be put back" items={left}>
      {({ kind, reason, paths }) => ({
        key: kind + reason,
        'Cannot be put back':
          paths.length === 0
            ? kind
            : paths.map(({ path }) => (
                <p key={path}>
                  <span className="wide-name">{path}</span>
                </p>
              )),
        Reason: reason,
      })}
    </ItemTable>
  );
}

/**
 * Builds one row for all writes to a path, because the server puts back by path. Secret IDs and revocations can share a path, and
 * their names tell them apart.
 */
function rowOf(path: string, writes: readonly Write[]): PickRow {
  const names = writes.map(({ name }) => name).filter((name) => name !== '');
  const time = writes
    .map((write) => write.time ?? '')
    .toSorted()
    .at(-1);
  const states = new Map(writes.map(({ state, reason, undone }) => [state, undone ? UNDONE : reason]));
  const cells = (
    <>
      <td>{[...new Set(writes.map(({ action }) => action))].join(', ')}</td>
      <td className="moment">{time ? utcText(time) : '–'}</td>
      <td>
        {[...states].map(([state, reason]) => (
          <div key={state}>
            <Tag tone={STATES[state].tone}>{STATES[state].text}</Tag>
            {reason && <p className="help">{reason}</p>}
          </div>
        ))}
        {writes.some(({ restricts }) => restricts) && (
          <p className="help">It takes access away that this cluster still grants.</p>
        )}
      </td>
    </>
  );
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '';
  const label = names.length === 0 ? path : `${path} (${names.slice(0, NAMES_MAX).join(', ')}${more})`;
  return { key: path, label, isSettled: writes.every(({ state }) => state === 'same'), cells };
}

function outcomeOf({ put_back, results }: Results): Outcome {
  const left = results.filter(({ result }) => result === 'conflict' || result === 'failed');
  return {
    title: `The server put back ${countedText(put_back, 'write')}.`,
    failures: left.map(({ path, result, reason }) => `${path}: ${reason || result}`),
  };
}

/** The outcome of a bulk operation: how many items succeeded, and a line for each that failed. */
type Outcome = { readonly title: string; readonly failures: readonly string[] };

type List = { readonly complete: boolean; readonly reason: string };

/**
 * Holds the selected rows and the outcome of a bulk operation. `settle` runs the operation and shows its outcome. `again` is
 * called to reload `list` whenever this page has put back something.
 */
function useBulkAction(list: List | undefined, again: () => void) {
  useEffect(() => recoveryChangesStore.subscribe(again), [again]);
  const [picked, setPicked] = useState<ReadonlySet<string>>(new Set());
  const [outcome, setOutcome] = useState<Outcome>();
  const settle = async (operation: () => Promise<Outcome>): Promise<void> => {
    setOutcome(undefined);
    setOutcome(await operation());
    setPicked(new Set());
    noteRecoveryChange();
  };
  const notices = (
    <>
      {outcome && (
        <Notice tone={outcome.failures.length === 0 ? 'success' : 'warning'} live title={outcome.title}>
          {outcome.failures.map((line) => (
            <p key={line}>{line}</p>
          ))}
        </Notice>
      )}
      {list?.complete === false && (
        <Notice tone="warning" title="This list may be incomplete.">
          {list.reason}
        </Notice>
      )}
    </>
  );
  return { picked, setPicked, settle, notices };
}
