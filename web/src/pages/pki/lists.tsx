/** The issuers, roles and certificates of a PKI engine. */
import { useState } from 'react';
import { Link } from 'wouter';
import type { Json } from '../../api/call.ts';
import { useNames } from '../../api/use-names.ts';
import { useRead } from '../../api/use-read.ts';
import { Button, ButtonLink } from '../../components/button.tsx';
import { NameList } from '../../components/name-list.tsx';
import { Card, Empty, Table, Tag } from '../../components/page.tsx';
import { utcText } from '../../components/time.ts';
import { pkiPlace, taskPlace } from '../../places.ts';
import { usePlace } from '../../use-place.ts';
import { pki } from './endpoints.ts';
import { OrderLinks, Standing, useListed } from './parts.tsx';

const ROWS_PER_PAGE = 100;

export function Issuers() {
  const { mount } = usePlace();
  const { rows, isEmpty, notice } = useListed('issuers');
  return (
    <Card title="Issuers" actions={<OrderLinks to={['root', 'intermediate', 'import']} />}>
      {notice}
      {isEmpty && (
        <Empty
          title="There are no issuers yet"
          action={
            <ButtonLink to={taskPlace('certificate', mount)}>Set up a CA and issue a certificate</ButtonLink>
          }
        >
          The guided task creates a root, a role and the first certificate in this mount.
        </Empty>
      )}
      {rows.length > 0 && (
        <Table label="Issuers" columns={['Issuer', 'Signed by', 'Valid until', 'State']}>
          {rows.map(([id, info]) => (
            <IssuerRow key={id} id={id} info={info} />
          ))}
        </Table>
      )}
    </Card>
  );
}

function IssuerRow({ id, info }: { readonly id: string; readonly info: Json }) {
  const { mount } = usePlace();
  const details = useRead(pki('issuer/{issuer_ref}/details'), { issuer_ref: id }, { mount }).answer?.data;
  return (
    <tr>
      <td>
        <Link href={pkiPlace(mount, 'issuer', id)}>
          {String(info['issuer_name'] || details?.['common_name'] || id)}
        </Link>{' '}
        {info['is_default'] === true && <Tag tone="info">Default</Tag>}{' '}
        {info['key_id'] === '' && <Tag>No key</Tag>}
      </td>
      <td>{details && String(details['issuer'])}</td>
      <td>{details && utcText(String(details['not_after']))}</td>
      <td>{details && <Standing details={details} />}</td>
    </tr>
  );
}

export function Roles() {
  const { mount } = usePlace();
  const list = useNames(pki('roles'), {}, { mount, pageSize: ROWS_PER_PAGE });
  return (
    <Card title="Roles" actions={<OrderLinks to={['role']} />}>
      <NameList
        label="Roles"
        list={list}
        to={(name) => pkiPlace(mount, 'role', name)}
        empty={<Empty title="There are no roles yet">Each certificate is issued through a role.</Empty>}
      />
    </Card>
  );
}

export function Certificates() {
  const { mount } = usePlace();
  /** The last serial number of each page before this one. */
  const [passed, setPassed] = useState<readonly string[]>([]);
  const { rows, isEmpty, notice } = useListed('certs/detailed', {
    after: passed.at(-1),
    limit: ROWS_PER_PAGE + 1,
  });
  const shown = rows.slice(0, ROWS_PER_PAGE);
  return (
    <Card title="Certificates" actions={<OrderLinks to={['revoke']} />}>
      {notice}
      {isEmpty && <Empty title="There are no certificates yet">Open a role to issue one.</Empty>}
      {shown.length > 0 && (
        <Table label="Certificates" columns={['Common name', 'Serial number', 'Valid until', 'State']}>
          {shown.map(([serial, details]) => (
            <tr key={serial}>
              <td>
                <Link href={pkiPlace(mount, 'certificate', serial)}>
                  {String(details['common_name'] || 'Without a name')}
                </Link>
              </td>
              <td>
                <code>{serial}</code>
              </td>
              <td>{utcText(String(details['not_after']))}</td>
              <td>
                <Standing details={details} />
              </td>
            </tr>
          ))}
        </Table>
      )}
      <div className="form-actions">
        {passed.length > 0 && <Button onClick={() => setPassed(passed.slice(0, -1))}>Previous page</Button>}
        {rows.length > shown.length && (
          <Button onClick={() => setPassed([...passed, shown.at(-1)?.[0] ?? ''])}>Next page</Button>
        )}
      </div>
    </Card>
  );
}
