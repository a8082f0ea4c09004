/** "Generate a secondary token", with the mount filter of the new performance secondary. */

import { sysReplicationPerformancePrimarySecondaryToken } from '@holdfast/api/endpoints/sys-replication-performance';
import { messageOf } from '@holdfast/api/values';
import { useState } from 'react';
import { useSearchParams } from 'wouter';
import { call } from '../../api/call.ts';
import { refresh, warningsStore } from '../../cluster/watch.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Form } from '../../components/form.tsx';
import { Loading } from '../../components/page.tsx';
import { FormFields } from '../../forms/form-fields.tsx';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { useDraft } from '../../leaving/use-draft.ts';
import { AddSteps } from '../replication/add-steps.tsx';
import { type Added, NewToken } from '../replication/new-token.tsx';
import { proposedName } from '../replication/proposed-name.ts';
import { TOKEN_FIELDS } from '../replication/token-form.ts';
import { TYPES } from '../replication/types.ts';
import { type FilterChoice, NO_FILTER, PATHS_FILTER, proposedFilter, whyIncomplete } from './filter.ts';
import { FilterFields } from './filter-fields.tsx';
import { FilterSummary } from './filter-summary.tsx';
import { PrimaryLayout } from './layout.tsx';
import { useWhyNotWrite } from './role-change.ts';
import { useFilterable } from './use-filterable.ts';

const [SECONDARY_TOKEN] = sysReplicationPerformancePrimarySecondaryToken;

type FormProps = { readonly taken: readonly string[]; readonly onAdded: (added: Added) => void };

export default function AddSecondary() {
  const [added, setAdded] = useState<Added>();
  const [search] = useSearchParams();
  const Fields = search.get('propose') === 'filter' ? FilteredTokenForm : TokenForm;
  return (
    <PrimaryLayout>
      {(status) =>
        added === undefined ? (
          <AddSteps
            current={2}
            content={{ 2: <Fields taken={status.known_secondaries} onAdded={setAdded} /> }}
          />
        ) : (
          <NewToken
            type="performance"
            added={added}
            rows={[{ term: 'Mount filter', value: <FilterSummary id={added.id} /> }]}
          >
            <p className="help">
              Tokens of this cluster are not valid on the secondary. Users log in there with a replicated auth
              method.
            </p>
            <p className="help">
              A cluster that is already in this set keeps its data: paste the token there under Manage, Update
              primary.
            </p>
          </NewToken>
        )
      }
    </PrimaryLayout>
  );
}

function FilteredTokenForm(props: FormProps) {
  const { types, loading } = useFilterable();
  if (loading) return <Loading what="Loading the mounts" />;
  return (
    <>
      <p>
        {types.size === 0
          ? 'There is no mount to filter yet. You can add a filter later, under Secondaries.'
          : 'Choose the mounts that may leave this region. You can change the filter later.'}
      </p>
      <TokenForm {...props} proposed={proposedFilter([...types.keys()])} />
    </>
  );
}

function TokenForm({
  taken: usedIds,
  onAdded,
  proposed = NO_FILTER,
}: FormProps & { readonly proposed?: FilterChoice }) {
  const form = useEndpointForm({
    endpoint: SECONDARY_TOKEN,
    operation: 'update',
    required: ['id'],
    initial: { id: proposedName('region', usedIds) },
  });
  const choice = useDraft('filter', proposed);
  const generate = async (): Promise<void> => {
    const id = String(form.typed['id']).trim();
    const { isOn, mode, paths } = choice.value;
    // The token comes first: it is refused for an ID in use, whose filter must not change.
    const answer = await form.send();
    if (isOn) await filterOrRevoke(id, choice.value);
    await refresh();
    onAdded({ id, answer, ...(isOn && { filter: { mode, paths } }) });
  };
  return (
    <Form
      submit="Generate token"
      why={useWhyNotWrite(SECONDARY_TOKEN) ?? whyIncomplete(choice.value)}
      act={generate}
      cancel={<ButtonLink to="/replication/performance/secondaries">Cancel</ButtonLink>}
    >
      <FormFields form={form} {...TOKEN_FIELDS} />
      <FilterFields choice={choice} />
    </Form>
  );
}

/**
 * Saves the filter, and revokes the new token if that fails. A token without its filter would replicate every mount, so it is
 * never shown.
 */
async function filterOrRevoke(id: string, { mode, paths }: FilterChoice): Promise<void> {
  try {
    warningsStore.set((await call(PATHS_FILTER, 'update', { id, mode, paths })).warnings);
  } catch (cause) {
    const outcome = await call(TYPES.performance.revokeSecondary, 'update', { id }).then(
      () => 'The token was revoked.',
      () => `The token was discarded. Revoke ${id} before you use this ID again.`,
    );
    throw new Error(`The filter was not saved: ${messageOf(cause)}\n${outcome}`, { cause });
  }
}
