/** The API paths that differ between a loaded snapshot and the live data. */
import '../../components/daily.css';
import { deletedText, type RecoveryChange } from '@holdfast/api/recovery';
import { useState } from 'react';
import { useSearchParams } from 'wouter';
import { Button } from '../../components/button.tsx';
import { CheckboxField, TextField } from '../../components/field.tsx';
import { Filtered } from '../../components/filtered.tsx';
import { Form } from '../../components/form.tsx';
import { Empty, ErrorNotice, Progress, Table, Tag, type Tone } from '../../components/page.tsx';
import { countedText } from '../../components/time.ts';
import { Preview } from './preview.tsx';
import { useChanges } from './use-changes.ts';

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
      {changes.length > 0 && (
        <Filtered
          label="Changes"
          items={changes.map((one) => ({ ...one, deleted: deletedText(one) }))}
          text={({ path, kind, change, deleted }) =>
            `${path} ${kind} ${CHANGE_LABELS[change].text} ${deleted}`
          }
        >
          {(shown) => (
            <Table label="Changes" columns={['Path', 'Kind', 'Since then', 'Deleted', 'Actions']}>
              {shown.map(({ path, kind, change, recoverable, deleted }) => (
                <tr key={`${change} ${path}`}>
                  <td>
                    <strong className="wide-name">{path}</strong>
                  </td>
                  <td>{kind}</td>
                  <td>
                    <Tag tone={CHANGE_LABELS[change].tone}>{CHANGE_LABELS[change].text}</Tag>
                  </td>
                  <td>{deleted}</td>
                  <td>
                    {recoverable ? (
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
                    )}
                  </td>
                </tr>
              ))}
            </Table>
          )}
        </Filtered>
      )}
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
