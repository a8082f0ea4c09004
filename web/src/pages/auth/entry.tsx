/** One user, role or the like of an auth method: read, change and delete. */

import { sysLeasesRevokePrefix } from '@holdfast/api/endpoints/sys-leases';
import { useState } from 'react';
import { call, type Json } from '../../api/call.ts';
import { isDenied } from '../../api/denied.ts';
import { usesOf } from '../../api/granted-names.ts';
import { reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useDenial, useDenialReason } from '../../api/use-denial-reason.ts';
import { useRead } from '../../api/use-read.ts';
import { ActionRow } from '../../components/action-row.tsx';
import { DeleteAction } from '../../components/delete-action.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Card, ErrorNotice, Loading, Notice, PageHeader, Rows } from '../../components/page.tsx';
import { utcText } from '../../components/time.ts';
import { type DeclaredList, folderOf, nounOf } from '../../declared.ts';
import { EndpointForm, type EndpointFormProps } from '../../forms/endpoint-form.tsx';
import { fieldLabel } from '../../forms/labels.ts';
import { EndpointCard } from '../../forms/summary-card.tsx';
import { authMountRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { layoutOf } from './entry-form.ts';
import { RoleTags } from './role-tags.tsx';
import { SecretIds } from './secret-ids.tsx';
import { collectionOf, type Method, useMethod } from './use-method.ts';

export default function EntryPage() {
  const { mount, tab, name } = useRouteParams();
  const { method, error } = useMethod(mount);
  const list = method?.declared.lists.find(({ path }) => path === tab);
  return (
    <>
      <PageHeader
        title={name}
        crumbs={[
          { to: '/auth', label: 'Auth methods' },
          { to: authMountRoute(mount, tab), label: mount },
        ]}
      />
      <ErrorNotice error={error} title="This auth method cannot be shown" />
      {method === undefined && error === undefined && <Loading what="Loading the auth method" />}
      {method !== undefined && list === undefined && (
        <Notice tone="warning" title={`This method has no tab "${tab}".`} />
      )}
      {method !== undefined && list !== undefined && (
        <Entry key={`${mount} ${tab} ${name}`} method={method} list={list} name={name} />
      )}
    </>
  );
}

type EntryProps = { readonly method: Method; readonly list: DeclaredList; readonly name: string };

function Entry({ method, list, name }: EntryProps) {
  const { one } = nounOf(list.path);
  const options = { mount: `auth/${method.mount.path}` };
  const { answer, error, loading, again } = useRead(list.item, { [list.key]: name }, options);
  const secretIds = method.declared.at(`${list.path}/{${list.key}}/secret-id`);
  const roleTag = answer?.data['role_tag'] ? method.declared.at(`${list.item.path}/tag`) : undefined;
  const isEditable = layoutOf(list.item).fields.length > 0;
  const acl = useAcl();
  const hasUse = usesOf(acl, collectionOf(method, list).uses, name).length > 0;
  // A token is often allowed to use an entry but not to read its settings.
  const isOnlyUsed = hasUse && isDenied(error);
  const password = method.declared.at(`${list.item.path}/password`);
  const isOnlyRead =
    answer !== undefined && !reaches(acl, { path: requestOf({ method, list, name }), can: 'update' });
  return (
    <>
      {!isOnlyUsed && <ErrorNotice error={error} title={`This ${one} cannot be shown`} />}
      {loading && <Loading what={`Loading the ${one}`} />}
      {(answer !== undefined || isOnlyUsed) && secretIds !== undefined && (
        <SecretIds mount={method.mount.path} role={name} />
      )}
      {hasUse && (isOnlyUsed || isOnlyRead) && password !== undefined && (
        <Password endpoint={password} values={{ [list.key]: name }} options={options} />
      )}
      {answer !== undefined && !isEditable && <Facts data={answer.data} />}
      {answer !== undefined && isEditable && (
        <Settings method={method} list={list} name={name} data={answer.data} onSaved={again} />
      )}
      {roleTag !== undefined && <RoleTags endpoint={roleTag} mount={method.mount.path} role={name} />}
      {answer !== undefined && <EntryActions method={method} list={list} name={name} />}
    </>
  );
}

/** The password form, for a token that may set a user's password but not the other settings. */
function Password(request: Pick<EndpointFormProps, 'endpoint' | 'values' | 'options'>) {
  const [changes, setChanges] = useState(0);
  return (
    <Card title="Change password">
      {changes > 0 && (
        <Notice tone="success" live title="The password is changed. Existing tokens stay valid." />
      )}
      <EndpointForm
        key={changes}
        {...request}
        operation="update"
        fields={['password']}
        required={['password']}
        labels={{ password: 'New password' }}
        submit="Change password"
        onDone={() => setChanges(changes + 1)}
      />
    </Card>
  );
}

/** Shows an entry that has no editable settings. Nonces are credentials, so they are omitted. */
function Facts({ data }: { readonly data: Json }) {
  const shown = Object.entries(data).filter(([name]) => !name.endsWith('nonce'));
  const text = (name: string, value: unknown) =>
    typeof value === 'boolean'
      ? value
        ? 'Yes'
        : 'No'
      : name.endsWith('_time')
        ? utcText(String(value))
        : String(value);
  return (
    <Card title="Details">
      <Rows rows={shown.map(([name, value]) => ({ term: fieldLabel(name), value: text(name, value) }))} />
    </Card>
  );
}

/** The item's API path. */
function requestOf({ method, list, name }: EntryProps): string {
  return `auth/${method.mount.path}${folderOf(list.item.path)}/${name}`;
}

function Settings({
  data,
  onSaved,
  ...entry
}: EntryProps & { readonly data: Json; readonly onSaved: () => void }) {
  const { method, list, name } = entry;
  const whyNot = useDenial(requestOf(entry), 'update');
  const mount = `auth/${method.mount.path}`;
  const layout = layoutOf(list.item, 'Leave empty to keep the current value.');
  return (
    <EndpointCard
      endpoint={list.item}
      mount={mount}
      data={data}
      fields={layout.fields}
      why={whyNot}
      savedText="Saved. The next login uses it."
      onSaved={onSaved}
      form={() => ({ ...layout, values: { [list.key]: name } })}
    />
  );
}

function EntryActions(entry: EntryProps) {
  const { method, list, name } = entry;
  const { path: mount } = method.mount;
  const { one, isMapping = list.item.backend === 'ldap-auth', deletion } = nounOf(list.path);
  const [isRevoked, setRevoked] = useState(false);
  const request = requestOf(entry);
  const whyNot = useDenialReason([request, `sys/leases/revoke-prefix/auth/${mount}login/${name}`]);
  // An item's tokens can be told from others only if it has its own login path.
  const prefix =
    method.declared.login?.path.includes('{') && !isMapping ? `auth/${mount}login/${name}` : undefined;
  return (
    <Card title={`${one.charAt(0).toUpperCase()}${one.slice(1)} actions`}>
      {isRevoked && <Notice tone="success" live title={`All tokens of this ${one} are revoked.`} />}
      <div className="actions-list">
        {prefix !== undefined && (
          <ActionRow title="Revoke all tokens" text={`Revokes every token issued to this ${one}.`}>
            <ActionButton
              label="Revoke tokens"
              why={whyNot(`sys/leases/revoke-prefix/${prefix}`, 'update', 'sudo')}
              title={`Revoke all tokens of ${name}?`}
              confirm="Revoke"
              danger
              kind="secondary"
              act={async () => {
                await call(sysLeasesRevokePrefix, 'update', { prefix });
                setRevoked(true);
              }}
            >
              <p>The {one} is logged out everywhere and can log in again.</p>
            </ActionButton>
          </ActionRow>
        )}
        <DeleteAction
          what={one}
          name={name}
          text={
            deletion ??
            `${isMapping ? 'Later logins do not get its policies' : `Logins with this ${one} stop working`}. Existing tokens stay valid.`
          }
          why={whyNot(request, 'delete')}
          act={() => call(list.item, 'delete', { [list.key]: name }, { mount: `auth/${mount}` })}
          leavesTo={authMountRoute(mount, list.path)}
        >
          {prefix === undefined ? (
            (deletion ?? 'Its tokens stay valid until they expire or are revoked.')
          ) : (
            <>
              To invalidate the tokens of <strong>{name}</strong> as well, revoke them first.
            </>
          )}
        </DeleteAction>
      </div>
    </Card>
  );
}
