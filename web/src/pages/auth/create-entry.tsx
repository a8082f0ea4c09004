/** A new user, role or the like of an auth method. */
import { itemExists } from '../../api/item-exists.ts';
import { ButtonLink } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { Card, Notice } from '../../components/page.tsx';
import { type DeclaredList, nounOf } from '../../declared.ts';
import { CheckedForm } from '../../forms/checked-form.tsx';
import { fieldLabel } from '../../forms/labels.ts';
import { useEndpointForm } from '../../forms/use-endpoint-form.ts';
import { useDraft } from '../../leaving/use-draft.ts';
import { useGo } from '../../leaving/use-go.ts';
import { authMountRoute, entryRoute } from '../../route-paths.ts';
import { oidcRedirectUri } from '../../session/oidc.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { firstValues, layoutOf, neededFor } from './entry-form.ts';
import { MethodLayout } from './method-layout.tsx';

export default function CreateEntry() {
  const { mount, tab } = useRouteParams();
  return (
    <MethodLayout mount={mount}>
      {({ mount: { type }, declared }) => {
        const list = declared.lists.find(({ path }) => path === tab);
        return list === undefined ? (
          <Notice tone="warning" title={`This method has no tab "${tab}".`} />
        ) : (
          <NewEntry mount={mount} type={type} list={list} />
        );
      }}
    </MethodLayout>
  );
}

function NewEntry({
  mount,
  type,
  list,
}: {
  readonly mount: string;
  readonly type: string;
  readonly list: DeclaredList;
}) {
  const go = useGo();
  const { one } = nounOf(list.path);
  const typed = useDraft('name', '');
  const name = typed.value.trim();
  const options = { mount: `auth/${mount}` };
  const keyField = list.item.fields[list.key];
  // An LDAP mount may be configured to keep the case.
  const isCaseless = keyField?.compared === 'caseless' && type !== 'ldap';
  const required = neededFor(list.item);
  const { fields, groups } = layoutOf(list.item);
  const form = useEndpointForm({
    endpoint: list.item,
    operation: 'update',
    fields,
    initial: firstValues(type, oidcRedirectUri(mount)),
    values: { [list.key]: name },
    required,
    options,
  });
  return (
    <Card title={`New ${one}`}>
      <CheckedForm
        form={form}
        groups={groups}
        required={required}
        submit={`Create ${one}`}
        why={name === '' ? 'Enter a name.' : undefined}
        before={async () => {
          if (await itemExists(list.item, { [list.key]: name }, options))
            throw new Error(`${/^[aeio]/.test(one) ? 'An' : 'A'} ${one} named "${name}" already exists.`);
        }}
        onDone={() => go(entryRoute(mount, list.path, isCaseless ? name.toLowerCase() : name))}
        cancel={<ButtonLink to={authMountRoute(mount, list.path)}>Cancel</ButtonLink>}
      >
        <TextField
          label={/^(?:username|account_id|role_tag)$/.test(list.key) ? fieldLabel(list.key) : 'Name'}
          value={typed.value}
          onChange={typed.set}
          help={isCaseless ? 'Names are lowercased.' : (keyField?.description ?? '')}
        />
      </CheckedForm>
    </Card>
  );
}
