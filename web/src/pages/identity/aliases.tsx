/** The card that lists, adds and removes the aliases of an entity or group. An alias maps a user or group of an auth method to it. */
import { sysAuth } from '@holdfast/api/endpoints/sys-auth';
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import { objectOf } from '@holdfast/api/values';
import { call, type Json } from '../../api/call.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionButton } from '../../components/dialog.tsx';
import { SelectField, TextField } from '../../components/field.tsx';
import { Form } from '../../components/form.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { Card } from '../../components/page.tsx';
import { bindField, useDraft } from '../../leaving/use-draft.ts';
import { mountTypeLabel, parseMounts } from '../secrets/mounts.ts';
import { type Alias, aliasOf, type Kind } from './kinds.ts';

export function Aliases({
  kind,
  id,
  data,
  onChange,
}: {
  readonly kind: Kind;
  readonly id: string;
  /** The entity or group, as the server returns it. */
  readonly data: Json;
  readonly onChange: () => void;
}) {
  const isGroup = kind.name === 'groups';
  const listed = isGroup ? [data['alias']] : data['aliases'];
  const aliases = (Array.isArray(listed) ? listed : [])
    .map((alias) => aliasOf(objectOf(alias)))
    .filter((alias) => alias.id !== '');
  return (
    <Card title={isGroup ? 'External group' : 'Logs in as'}>
      <ItemTable label="Aliases" items={aliases}>
        {(alias) => ({
          key: alias.id,
          Name: <strong className="wide-name">{alias.name}</strong>,
          'Auth method': alias.mount,
          Remove: (
            <ActionButton
              label="Remove"
              danger
              title={`Remove the alias ${alias.name}?`}
              confirm="Remove"
              act={() => call(kind.alias, 'delete', { id: alias.id }).then(onChange)}
            >
              <p>
                {kind.name === 'groups'
                  ? 'Members are removed from the group at their next login.'
                  : 'The next login of this user creates a new entity.'}
              </p>
            </ActionButton>
          ),
        })}
      </ItemTable>
      {aliases.length === 0 && <p className="muted">No alias yet.</p>}
      {(!isGroup || aliases.length === 0) && (
        <details key={aliases.length} className="more">
          <summary>Add an alias</summary>
          <NewAlias kind={kind} id={id} aliases={aliases} onChange={onChange} />
        </details>
      )}
    </Card>
  );
}

function NewAlias({
  kind,
  id,
  aliases,
  onChange,
}: {
  readonly kind: Kind;
  readonly id: string;
  readonly aliases: readonly Alias[];
  readonly onChange: () => void;
}) {
  const all = useRead(sysAuth);
  const reached = useRead(sysInternalUiMounts, {}, { when: all.error !== undefined });
  // An entity has one alias for each method.
  const mounts = parseMounts(all.answer?.data ?? reached.answer?.data['auth']).filter(
    ({ accessor, type }) => type !== 'token' && !aliases.some((alias) => alias.accessor === accessor),
  );
  const typed = useDraft('alias', { name: '', accessor: '' });
  const { name, accessor } = typed.value;
  if (mounts.length === 0) return <p className="muted">There is no other auth method.</p>;
  return (
    <Form
      submit="Add alias"
      secondary
      why={accessor === '' ? 'Choose an auth method.' : name.trim() === '' ? 'Enter a name.' : undefined}
      act={async () => {
        const values = { name: name.trim(), mount_accessor: accessor, canonical_id: id };
        await call(kind.createAlias, 'update', values);
        typed.saved();
        onChange();
      }}
    >
      <SelectField
        label="Auth method"
        {...bindField(typed, 'accessor')}
        options={[
          { value: '', label: 'Choose one' },
          ...mounts.map((mount) => ({
            value: mount.accessor,
            label: `${mount.path.replace(/\/$/, '')} (${mountTypeLabel(mount)})`,
          })),
        ]}
      />
      <TextField
        label={kind.name === 'groups' ? 'Group name in the auth method' : 'Username in the auth method'}
        {...bindField(typed, 'name')}
        help="Exactly as the auth method reports it."
      />
    </Form>
  );
}
