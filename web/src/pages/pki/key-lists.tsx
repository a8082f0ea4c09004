/** The keys of issuers, and ACME with the keys of its external accounts. */
import { call } from '../../api/call.ts';
import { useRead } from '../../api/use-read.ts';
import { CommandBox } from '../../components/copy.tsx';
import { ActionButton } from '../../components/dialog.tsx';
import { Filtered } from '../../components/filtered.tsx';
import { Card, Empty, ErrorNotice, Table } from '../../components/page.tsx';
import { fieldLabel } from '../../forms/labels.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { pki } from './endpoints.ts';
import { OperationLinks, useListed } from './parts.tsx';

const KINDS = {
  key: { title: 'Keys', list: 'keys', parameter: 'key_ref', column: 'key_name' },
  eab: { title: 'Unused external account keys', list: 'eab', parameter: 'key_id', column: 'acme_directory' },
};

function KeyList({ kind }: { readonly kind: keyof typeof KINDS }) {
  const { mount } = useRouteParams();
  const { title, list, parameter, column } = KINDS[kind];
  const { rows, isEmpty, notice, again } = useListed(list);
  const endpoint = pki(`${kind}/{${parameter}}`);
  const remove = (id: string) => call(endpoint, 'delete', { [parameter]: id }, { mount }).then(again);
  return (
    <Card title={title} actions={<OperationLinks to={[kind]} />}>
      {notice}
      {isEmpty && <Empty title="There are no keys" />}
      {rows.length > 0 && (
        <Filtered label={title} items={rows} text={([id, info]) => `${id} ${info[column] ?? ''}`}>
          {(shown) => (
            <Table label={title} columns={['ID', fieldLabel(column), 'Action']}>
              {shown.map(([id, info]) => (
                <tr key={id}>
                  <td>
                    <code>{id}</code>
                  </td>
                  <td>{String(info[column] || '–')}</td>
                  <td>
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
                  </td>
                </tr>
              ))}
            </Table>
          )}
        </Filtered>
      )}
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
