/** The choice of a mount filter, with the labels of Vault's UI. */
import { useState } from 'react';
import { CheckboxField, RadioCards } from '../../components/field.tsx';
import { Filtered } from '../../components/filtered.tsx';
import { ErrorNotice, Loading, Notice } from '../../components/page.tsx';
import { type PickRow, PickTable } from '../../components/pick-table.tsx';
import { bindCheckbox, bindField, type DraftState } from '../../leaving/use-draft.ts';
import { type FilterChoice, replicatedText } from './filter.ts';
import { useFilterable } from './use-filterable.ts';

const MODES = [
  {
    value: 'deny',
    label: 'Deny (Blacklist)',
    text: 'Replicates all mounts except the selected ones. New mounts are replicated too.',
  },
  {
    value: 'allow',
    label: 'Allow (Whitelist)',
    text: 'Replicates only the selected mounts. The policies and identity of the root namespace are always replicated.',
  },
];

type Props = { readonly choice: DraftState<FilterChoice> };

export function FilterFields({ choice }: Props) {
  const { isOn, mode, paths } = choice.value;
  return (
    <>
      <CheckboxField
        label="Configure performance mount filtering"
        help="The data of a filtered mount is never sent to this secondary."
        {...bindCheckbox(choice, 'isOn')}
      />
      {isOn && (
        <>
          <RadioCards label="Filter mode" {...bindField(choice, 'mode')} options={MODES} />
          <Mounts choice={choice} />
          {mode === 'allow' && !paths.some((path) => path.startsWith('auth/')) && (
            <Notice tone="warning" title="No auth method is selected.">
              The primary's users and roles cannot log in on this secondary.
            </Notice>
          )}
        </>
      )}
    </>
  );
}

function Mounts({ choice }: Props) {
  const { types, namespaces, error, namespacesError, loading } = useFilterable();
  const { mode, paths } = choice.value;
  // A filter may name mounts that were disabled, or that this token cannot see. They stay in it until they are cleared.
  const [listed] = useState(paths);
  const rowOf = (path: string): PickRow => {
    const replicated = replicatedText(mode, paths, path, (other) => types.get(other) === 'Namespace');
    return {
      key: path,
      label: path,
      cells: (
        <>
          <td>
            {types.get(path) ?? (
              <span className="muted">
                {namespaces.some((above) => path.startsWith(above)) ? 'In a namespace' : 'Unknown'}
              </span>
            )}
          </td>
          <td>{replicated === 'Yes' ? replicated : <strong>{replicated}</strong>}</td>
        </>
      ),
    };
  };
  // What is in the filter comes first, because a long table shows only its beginning.
  const all = [...new Set([...(namespaces.length > 0 ? listed : []), ...types.keys(), ...listed])];
  if (loading) return <Loading what="Loading the mounts" />;
  return (
    <>
      <ErrorNotice error={error} title="The mounts cannot be listed" />
      <ErrorNotice error={namespacesError} title="The namespaces cannot be listed" />
      {namespaces.length > 0 && (
        <p className="help">A namespace stands for its mounts, policies, identities and descendants.</p>
      )}
      {all.length === 0 ? (
        <p className="muted">This token sees no mount that can be filtered.</p>
      ) : (
        <Filtered label="Mounts" items={all} text={(path) => path}>
          {(shown) => (
            <PickTable
              label="Mounts"
              columns={['Mount', 'Type', 'Replicated']}
              rows={shown.map(rowOf)}
              picked={new Set(paths)}
              onPick={(picked) => bindField(choice, 'paths').onChange([...picked].sort())}
            />
          )}
        </Filtered>
      )}
    </>
  );
}
