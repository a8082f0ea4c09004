/** The keys of issuers, and ACME with the keys of its external accounts. */
import { call } from '../../api/call.ts';
import { useNames } from '../../api/use-names.ts';
import { useRead } from '../../api/use-read.ts';
import { CommandBox } from '../../components/copy.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { NamePages } from '../../components/name-list.tsx';
import { Card, Empty, ErrorNotice } from '../../components/page.tsx';
import { fieldLabel } from '../../forms/labels.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { pki } from './endpoints.ts';
import { OperationLinks } from './parts.tsx';

const KINDS = {
  key: { title: 'Keys', path: 'keys', parameter: 'key_ref', column: 'key_name' },
  eab: { title: 'Unused external account keys', path: 'eab', parameter: 'key_id', column: 'acme_directory' },
};

function KeyList({ kind }: { readonly kind: keyof typeof KINDS }) {
  const { mount } = useRouteParams();
  const { title, path, parameter, column } = KINDS[kind];
  const list = useNames(pki(path), {}, { mount });
  const textOf = (id: string) => String(list.infos.get(id)?.[column] ?? '');
  const endpoint = pki(`${kind}/{${parameter}}`);
  const remove = (id: string) => call(endpoint, 'delete', { [parameter]: id }, { mount }).then(list.again);
  return (
    <Card title={title} actions={<OperationLinks to={[kind]} />}>
      <NamePages
        label={title}
        list={list}
        text={(id) => `${id} ${textOf(id)}`}
        empty={<Empty title="There are no keys" />}
      >
        {(ids) => (
          <ItemTable label={title} items={ids}>
            {(id) => ({
              key: id,
              ID: <code>{id}</code>,
              [fieldLabel(column)]: textOf(id) || '–',
              Action: (
                <ActionButton
                  label="Delete key"
                  kind="secondary"
                  danger
                  title={`Delete ${id}?`}
                  confirm="Delete"
                  act={() => remove(id)}
                >
                  <p>{endpoint.description} This cannot be undone.</p>
                </ActionButton>
              ),
            })}
          </ItemTable>
        )}
      </NamePages>
    </Card>
  );
}

export function Keys() {
  return <KeyList kind="key" />;
}

export function Acme() {
  const { mount } = useRouteParams();
  const config = useRead(pki('config/acme'), {}, { mount });
  const url = useRead(pki('config/cluster'), {}, { mount }).answer?.data['path'];
  const isEnabled = config.answer?.data['enabled'];
  return (
    <>
      <Card title="ACME">
        <ErrorNotice error={config.error} title="The settings cannot be read" />
        {isEnabled === false && (
          <Empty title="ACME is disabled">Under Settings, enter the cluster path, then enable ACME.</Empty>
        )}
        {isEnabled === true && typeof url === 'string' && (
          <CommandBox
            label="Directory for clients"
            command={url.replace(/\/*$/, '/acme/directory')}
            copyLabel="Copy URL"
            copied="URL copied!"
          />
        )}
      </Card>
      <KeyList kind="eab" />
    </>
  );
}
