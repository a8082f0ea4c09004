/** The API paths that differ between a loaded snapshot and the live data. */
import '../../components/daily.css';
import { sysRecoveryChanges } from '@holdfast/api/endpoints/sys-recovery';
import { READ_SNAPSHOT_PARAMETER } from '@holdfast/api/loaded-snapshot';
import { deletedText, type RecoveryChange, type RecoveryChanges } from '@holdfast/api/recovery';
import { isObject } from '@holdfast/api/values';
import { useEffect, useState } from 'react';
import { useSearchParams } from 'wouter';
import { call, callPath, type Json } from '../../api/call.ts';
import { encodePath } from '../../api/endpoint-request.ts';
import { exactData } from '../../api/exact-json.ts';
import { dataOf } from '../../api/use-typed-read.ts';
import { Button } from '../../components/button.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { CheckboxField, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Empty, ErrorNotice, Loading, Progress, Tag, type Tone } from '../../components/page.tsx';
import { countedText } from '../../components/time.ts';
import { ValueTable } from '../secrets/value-table.tsx';

const CHANGE_LABELS: Readonly<
  Record<RecoveryChange['change'], { readonly text: string; readonly tone: Tone }>
> = {
  created: { text: 'Created', tone: 'neutral' },
  changed: { text: 'Changed', tone: 'warning' },
  deleted: { text: 'Deleted', tone: 'danger' },
  replaced: { text: 'Deleted, name reused', tone: 'danger' },
};

export function Changes({
  id,
  onChoose,
}: {
  readonly id: string;
  readonly onChoose: (path: string) => void;
}) {
  const [search, setSearch] = useSearchParams();
  const prefix = search.get('prefix') ?? '';
  const withCreated = search.get('created') === 'true';
  const [typed, setTyped] = useState(prefix);
  const [viewed, setViewed] = useState<string>();
  const { state, changes, error } = useChanges(id, prefix, withCreated);
  const set = (name: string, value: string) => setSearch({ ...Object.fromEntries(search), [name]: value });
  const count = countedText(changes.length, 'path');
  return (
    <>
      <ErrorNotice error={error} title="The changes cannot be listed" />
      {state === 'running' && <Progress label="Comparing" done={0} total={0} text={`${count} so far`} />}
      {state === 'full' && (
        <p role="status">These are the first {count}. Enter a path prefix to see others.</p>
      )}
      {state === 'done' && changes.length === 0 && (
        <Empty title="No changes were found">
          The list has only paths that your token may read or recover.
        </Empty>
      )}
      <ItemTable
        label="Changes"
        items={changes.map((one) => ({ ...one, deleted: deletedText(one) }))}
        text={({ path, kind, change, deleted }) => `${path} ${kind} ${CHANGE_LABELS[change].text} ${deleted}`}
      >
        {({ path, kind, change, recoverable, deleted }) => ({
          key: `${change} ${path}`,
          Path: <strong className="wide-name">{path}</strong>,
          Kind: kind,
          'Since then': <Tag tone={CHANGE_LABELS[change].tone}>{CHANGE_LABELS[change].text}</Tag>,
          Deleted: deleted,
          Actions: recoverable ? (
            <span className="row-actions">
              <Button aria-label={`Select ${path}`} onClick={() => onChoose(path)}>
                Select
              </Button>
              {!path.endsWith('/') && (
                <Button
                  kind="quiet"
                  aria-label={`View ${path}`}
                  aria-haspopup="dialog"
                  onClick={() => setViewed(path)}
                >
                  View
                </Button>
              )}
            </span>
          ) : (
            <span className="muted">Not recoverable</span>
          ),
        })}
      </ItemTable>
      <details open={prefix !== '' || withCreated || state === 'full'}>
        <summary>List options</summary>
        <Form submit="Compare" secondary act={async () => set('prefix', typed.trim())}>
          <CheckboxField
            label="Include paths that were created since then"
            checked={withCreated}
            onChange={(checked) => set('created', String(checked))}
          />
          <TextField label="Path prefix" optional value={typed} onChange={setTyped} placeholder="secret/" />
        </Form>
      </details>
      {viewed !== undefined && <Preview id={id} path={viewed} onClose={() => setViewed(undefined)} />}
    </>
  );
}

/** An item as a loaded snapshot has it, with masked values. */
function Preview({
  id,
  path,
  onClose,
}: {
  readonly id: string;
  readonly path: string;
  readonly onClose: () => void;
}) {
  const [read, setRead] = useState<{ readonly data?: Json; readonly error?: unknown }>();
  const [shown, setShown] = useState(false);
  useEffect(() => {
    const target = `${encodePath(path)}?${READ_SNAPSHOT_PARAMETER}=${encodeURIComponent(id)}`;
    callPath({ method: 'GET', path: target, body: undefined, contentType: '' }).then(
      (answer) => setRead({ data: exactData(answer) }),
      (error: unknown) => setRead({ error }),
    );
  }, [id, path]);
  const { data, metadata } = read?.data ?? {};
  const isVersioned = path.includes('/data/') && isObject(data) && isObject(metadata);
  return (
    <Dialog open onClose={onClose} title={path}>
      <div className="stack">
        <p className="help">As it is in the backup{isVersioned && `: version ${metadata['version']}`}.</p>
        {read === undefined && <Loading what="Reading the backup" />}
        <ErrorNotice error={read?.error} title="This path cannot be read from the backup" />
        {read?.data && <ValueTable document={isVersioned ? data : read.data} shown={shown} />}
        <div className="dialog-actions">
          {read?.data && (
            <Button onClick={() => setShown(!shown)}>{shown ? 'Hide values' : 'Show values'}</Button>
          )}
          <Button onClick={onClose}>Close</Button>
        </div>
      </div>
    </Dialog>
  );
}

const CHANGES_MAX = 5000;

type Comparison = {
  readonly state: 'running' | 'done' | 'full' | 'failed';
  readonly changes: readonly RecoveryChange[];
  readonly error?: unknown;
};

/** Reads the pages of sys/recovery/changes while the page is open. */
function useChanges(snapshot_id: string, prefix: string, withCreated: boolean): Comparison {
  const [comparison, setComparison] = useState<Comparison>({ state: 'running', changes: [] });
  useEffect(() => {
    const abort = new AbortController();
    const { signal } = abort;
    let changes: readonly RecoveryChange[] = [];
    const show = (state: Comparison['state'], error?: unknown) =>
      signal.aborted || setComparison({ state, changes, error });
    const read = async (): Promise<void> => {
      let cursor = '';
      do {
        show('running');
        const page: RecoveryChanges = dataOf(
          await call(sysRecoveryChanges, 'read', { snapshot_id, prefix, cursor }, { signal }),
        );
        changes = [...changes, ...page.changes.filter(({ change }) => withCreated || change !== 'created')];
        cursor = page.next;
      } while (cursor !== '' && changes.length < CHANGES_MAX);
      show(cursor === '' ? 'done' : 'full');
    };
    read().catch((error: unknown) => show('failed', error));
    return () => abort.abort();
  }, [snapshot_id, prefix, withCreated]);
  return comparison;
}
