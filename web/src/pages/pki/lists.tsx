/** The issuers, roles and certificates of a PKI engine. */
import { Link } from 'wouter';
import type { Json } from '../../api/call.ts';
import { reaches } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { useNames } from '../../api/use-names.ts';
import { useRead } from '../../api/use-read.ts';
import { ButtonLink } from '../../components/button.tsx';
import { Filtered } from '../../components/filtered.tsx';
import { NamePages } from '../../components/name-list.tsx';
import { Card, Empty, Table, Tag } from '../../components/page.tsx';
import { utcText } from '../../components/time.ts';
import { pkiRoute, taskRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { CollectionList } from '../secrets/collection-list.tsx';
import { pkiRolesOf } from '../secrets/collections.ts';
import { pki } from './endpoints.ts';
import { OperationLinks, useListed, ValidityTag } from './parts.tsx';

const ROWS_PER_PAGE = 100;

/** The server parses each certificate that it lists. */
const CERTIFICATES_PER_BATCH = 1_000;

export function Issuers() {
  const { mount } = useRouteParams();
  const { rows, isEmpty, notice } = useListed('issuers');
  return (
    <Card title="Issuers" actions={<OperationLinks to={['root', 'intermediate', 'import']} />}>
      {notice}
      {isEmpty && (
        <Empty
          title="There are no issuers yet"
          action={
            <ButtonLink to={taskRoute('certificate', mount)} needs={{ path: `${mount}root/`, change: true }}>
              Set up a CA and issue a certificate
            </ButtonLink>
          }
        >
          The guided task creates a root, a role and the first certificate in this mount.
        </Empty>
      )}
      {rows.length > 0 && (
        <Filtered label="Issuers" items={rows} text={([id, info]) => `${id} ${info['issuer_name'] ?? ''}`}>
          {(shown) => (
            <Table label="Issuers" columns={['Issuer', 'Signed by', 'Valid until', 'State']}>
              {shown.map(([id, info]) => (
                <IssuerRow key={id} id={id} info={info} />
              ))}
            </Table>
          )}
        </Filtered>
      )}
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
          <Table label="Certificates" columns={['Common name', 'Serial number', 'Valid until', 'State']}>
            {serials.map((serial) => (
              <CertificateRow key={serial} serial={serial} details={detailsOf(serial)} />
            ))}
          </Table>
        )}
      </NamePages>
    </Card>
  );
}

function CertificateRow({ serial, details }: { readonly serial: string; readonly details: Json }) {
  const { mount } = useRouteParams();
  return (
    <tr>
      <td>
        <Link href={pkiRoute(mount, 'certificate', serial)}>
          {String(details['common_name'] || 'Without a name')}
        </Link>
      </td>
      <td>
        <code>{serial}</code>
      </td>
      <td>{utcText(String(details['not_after']))}</td>
      <td>
        <ValidityTag details={details} />
      </td>
    </tr>
  );
}
