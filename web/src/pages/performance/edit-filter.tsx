/** Changes the mount filter of a secondary. Nothing is saved before the dry run of the change was shown. */

import { type FilterDryRun, removalWarnings, type ShownFilter } from '@holdfast/api/paths-filter';
import { useState } from 'react';
import { type ApiResponse, call } from '../../api/call.ts';
import { dataOf, useTypedRead } from '../../api/use-typed-read.ts';
import { warningsStore } from '../../cluster/watch.ts';
import { ButtonLink } from '../../components/button.tsx';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { Form } from '../../components/form.tsx';
import { Card, ErrorNotice, Loading, Notice, Table, Tag } from '../../components/page.tsx';
import { numberText } from '../../components/time.ts';
import { useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { choiceOf, filterText, PATHS_FILTER, whyIncomplete } from './filter.ts';
import { FilterFields } from './filter-fields.tsx';
import { PrimaryLayout } from './layout.tsx';

const SECONDARIES = '/replication/performance/secondaries';

export default function EditFilter() {
  const { name: id } = useRouteParams();
  const { data, error, loading } = useTypedRead<ShownFilter>(PATHS_FILTER, { id });
  return (
    <PrimaryLayout>
      {() => (
        <Card title={`Mount filter of ${id}`}>
          {loading && <Loading what="Loading the filter" />}
          <ErrorNotice error={error} title="The filter cannot be read" />
          {data && <FilterForm key={id} id={id} stored={data} />}
        </Card>
      )}
    </PrimaryLayout>
  );
}

function FilterForm({ id, stored }: { readonly id: string; readonly stored: ShownFilter }) {
  const go = useGo();
  const choice = useDraft('filter', () => choiceOf(stored));
  const [dryRun, setDryRun] = useState<FilterDryRun>();
  const { isOn, mode, paths } = choice.value;
  const send = (dry_run: boolean): Promise<ApiResponse> =>
    isOn
      ? call(PATHS_FILTER, 'update', { id, mode, paths, dry_run })
      : call(PATHS_FILTER, 'delete', { id, dry_run });
  return (
    <Form
      submit="Review the change"
      why={choice.changed || stored.undecided ? whyIncomplete(choice.value) : 'Nothing was changed.'}
      act={async () => setDryRun(dataOf<FilterDryRun>(await send(true)))}
      cancel={<ButtonLink to={SECONDARIES}>Cancel</ButtonLink>}
    >
      {stored.undecided && (
        <Notice tone="warning" title="This filter needs your decision.">
          <p>
            {stored.undecided.paused
              ? 'A stricter filter may have been lost. Replication to this secondary is paused until you save this one.'
              : 'It includes a stricter filter that this primary lacked. Save it to keep it, or change it.'}
          </p>
          <p>Before: {filterText(stored.undecided.previous)}</p>
        </Notice>
      )}
      <FilterFields choice={choice} />
      <ConfirmDialog
        open={dryRun !== undefined}
        onClose={() => setDryRun(undefined)}
        title={`Change the filter of ${id}?`}
        confirm="Save filter"
        act={async () => {
          warningsStore.set((await send(false)).warnings);
          go(SECONDARIES);
        }}
      >
        {dryRun && <Effect {...dryRun} />}
      </ConfirmDialog>
    </Form>
  );
}

function Effect({ added, removed }: FilterDryRun) {
  if (added.length + removed.length === 0) return <p>The secondary keeps the mounts that it has now.</p>;
  return (
    <>
      <Table label="Effect on the secondary" columns={['Mount', 'On the secondary', 'Entries']}>
        {[...added, ...removed].map((mount, at) => (
          <tr key={mount.path}>
            <td>
              <span className="wide-name">{mount.path}</span>
            </td>
            <td>{at < added.length ? <Tag tone="info">Added</Tag> : <Tag tone="danger">Removed</Tag>}</td>
            <td>{mount.entries === null ? 'Too many to count' : numberText(mount.entries)}</td>
          </tr>
        ))}
      </Table>
      {added.length > 0 && <p>The data of an added mount is sent to the secondary.</p>}
      {removalWarnings(removed).map((warning) => (
        <Notice key={warning} tone="warning">
          {warning}
        </Notice>
      ))}
    </>
  );
}
