/** The issuers, roles and certificates of a PKI engine. */
import { Link } from 'wouter';
import type { Json } from '../../api/call.ts';
import { reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useNames } from '../../api/use-names.ts';
import { useRead } from '../../api/use-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { ItemTable } from '../../components/item-table.tsx';
import { NamePages } from '../../components/name-list.tsx';
import { Card, Empty, Table, Tag } from '../../components/page.tsx';
import { utcText } from '../../components/time.ts';
import { pkiRoute, taskRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { CollectionList } from '../secrets/collection-list.tsx';
import { pkiRolesOf } from '../secrets/collections.ts';
import { pki } from './endpoints.ts';
import { OperationLinks, ValidityTag } from './parts.tsx';

const ROWS_PER_PAGE = 100;

/** The server parses each certificate that it lists. */
const CERTIFICATES_PER_BATCH = 1_000;

export function Issuers() {
  const { mount } = useRouteParams();
  const list = useNames(pki('issuers'), {}, { mount });
  const infoOf = (id: string): Json => list.infos.get(id) ?? {};
  return (
    <Card title="Issuers" actions={<OperationLinks to={['root', 'intermediate', 'import']} />}>
      <NamePages
        label="Issuers"
        list={list}
        text={(id) => `${id} ${infoOf(id)['issuer_name'] ?? ''}`}
        empty={
          <Empty
            title="There are no issuers yet"
            action={
              <ButtonLink
                to={taskRoute('certificate', mount)}
                needs={{ path: `${mount}root/`, change: true }}
              >
                Set up a CA and issue a certificate
              </ButtonLink>
            }
          >
            The guided task creates a root, a role and the first certificate in this mount.
          </Empty>
        }
      >
        {(ids) => (
          <Table label="Issuers" columns={['Issuer', 'Signed by', 'Valid until', 'State']}>
            {ids.map((id) => (
              <IssuerRow key={id} id={id} info={infoOf(id)} />
            ))}
          </Table>
        )}
      </NamePages>
    </Card>
  );
}

function IssuerRow({ id, info }: { readonly id: string; readonly info: Json }) {
  const { mount } = useRouteParams();
  const details = useRead(pki('issuer/{issuer_ref}/details'), { issuer_ref: id }, { mount }).answer?.data;
  const name = String(info['issuer_name'] || details?.['common_name'] || id);
  const mayRead = reaches(useAcl(), { path: `${mount}issuer/${id}`, can: 'read' });
  return (
    <tr>
      <td>
        {mayRead ? <Link href={pkiRoute(mount, 'issuer', id)}>{name}</Link> : name}{' '}
        {info['is_default'] === true && <Tag tone="info">Default</Tag>}{' '}
        {info['key_id'] === '' && <Tag>No key</Tag>}
      </td>
      <td>{details && String(details['issuer'])}</td>
      <td>{details && utcText(String(details['not_after']))}</td>
      <td>{details && <ValidityTag details={details} />}</td>
    </tr>
  );
}

export function Roles() {
  const { mount } = useRouteParams();
  const list = useNames(pki('roles'), {}, { mount, pageSize: ROWS_PER_PAGE });
  const acl = useAcl();
  // A token that cannot list certificates has no Certificates tab, so offer the revocation here.
  const hasCertificates = reaches(acl, { path: `${mount}certs/detailed/`, can: 'list' });
  return (
    <Card title="Roles" actions={<OperationLinks to={hasCertificates ? ['role'] : ['role', 'revoke']} />}>
      <CollectionList
        label="Roles"
        list={list}
        of={pkiRolesOf(mount, acl)}
        empty={<Empty title="There are no roles yet">Each certificate is issued through a role.</Empty>}
      />
    </Card>
  );
}

export function Certificates() {
  const { mount } = useRouteParams();
  const list = useNames(
    pki('certs/detailed'),
    {},
    { mount, pageSize: ROWS_PER_PAGE, batchSize: CERTIFICATES_PER_BATCH },
  );
  const detailsOf = (serial: string): Json => list.infos.get(serial) ?? {};
  return (
    <Card title="Certificates" actions={<OperationLinks to={['revoke']} />}>
      <NamePages
        label="Certificates"
        list={list}
        text={(serial) => `${detailsOf(serial)['common_name'] ?? ''} ${serial}`}
        empty={<Empty title="There are no certificates yet">Open a role to issue one.</Empty>}
      >
        {(serials) => (
          <ItemTable label="Certificates" items={serials}>
            {(serial) => ({
              key: serial,
              'Common name': (
                <Link href={pkiRoute(mount, 'certificate', serial)}>
                  {String(detailsOf(serial)['common_name'] || 'Without a name')}
                </Link>
              ),
              'Serial number': <code>{serial}</code>,
              'Valid until': utcText(String(detailsOf(serial)['not_after'])),
              State: <ValidityTag details={detailsOf(serial)} />,
            })}
          </ItemTable>
        )}
      </NamePages>
    </Card>
  );
}
