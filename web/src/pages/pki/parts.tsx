/** Parts that the pages of PKI share. */
import type { Json } from '../../api/call.ts';
import { type Area, creating, listing } from '../../api/reach.ts';
import { useAcl } from '../../api/use-acl.ts';
import { Button, ButtonLink } from '../../components/button.tsx';
import { CopyButton, downloadText } from '../../components/copy.tsx';
import { type Crumb, Rows, Tag } from '../../components/page.tsx';
import { utcText } from '../../components/time.ts';
import { pkiRoute } from '../../route-paths.ts';
import { useRouteParams } from '../../use-route-params.ts';
import { areasOf, pkiRolesOf, pkiUses } from '../secrets/collections.ts';
import { mountCrumbs } from '../secrets/crumbs.ts';
import { PKI_OPERATIONS } from './operations.ts';

/** Returns the access that a tab of the engine requires. */
export function tabAreas(mount: string, tab: string, acl: Json): readonly Area[] {
  const areas: Readonly<Record<string, readonly Area[]>> = {
    issuers: [
      { path: `${mount}issuer`, except: /^\/[^/]+\/(?:issue|sign)\// },
      { path: `${mount}root/` },
      { path: `${mount}intermediate/` },
    ],
    roles: areasOf(pkiRolesOf(mount, acl)),
    certificates: listing(`${mount}certs/detailed/`),
    keys: listing(`${mount}keys/`),
    acme: [{ path: `${mount}config/acme`, can: 'read' }],
    tidy: [{ path: `${mount}tidy-status`, can: 'read' }],
  };
  return areas[tab] ?? [];
}

export function crumbsOf(mount: string, tab: string): readonly Crumb[] {
  return mountCrumbs(mount, pkiRoute(mount, tab));
}

/**
 * Buttons that open the forms of the operations in `to`, for this page's issuer or role if it has one. The first is the primary
 * action.
 */
export function OperationLinks({ to }: { readonly to: readonly (keyof typeof PKI_OPERATIONS)[] }) {
  const { mount, name } = useRouteParams();
  const acl = useAcl();
  const needsOf = (operation: keyof typeof PKI_OPERATIONS): readonly Area[] => {
    if (operation === 'issue' || operation === 'sign')
      return pkiUses(mount, acl, operation).map(({ path }) => ({ path: path + name, can: 'update' }));
    const path = PKI_OPERATIONS[operation].path
      .replace(/\{(?:role|issuer_ref)\}/, () => name)
      .replace(/\{\w+\}$/, '');
    return [operation === 'role' ? creating(mount + path) : { path: mount + path, change: true }];
  };
  return (
    <div className="form-actions">
      {to.map((operation, at) => (
        <ButtonLink
          key={operation}
          needs={needsOf(operation)}
          to={pkiRoute(mount, 'new', operation, ...(name === '' ? [] : [name]))}
          kind={at === 0 && operation !== 'revoke' ? 'primary' : 'secondary'}
        >
          {PKI_OPERATIONS[operation].title}
        </ButtonLink>
      ))}
    </div>
  );
}

/** A certificate is marked as expiring soon in this last fraction of its lifetime. */
const LATE_SHARE = 0.1;

export function ValidityTag({ details }: { readonly details: Json }) {
  const end = Date.parse(String(details['not_after']));
  const left = end - Date.now();
  if (details['revocation_time']) return <Tag tone="danger">Revoked</Tag>;
  if (left < 0) return <Tag>Expired</Tag>;
  return left < LATE_SHARE * (end - Date.parse(String(details['not_before']))) ? (
    <Tag tone="warning">Expires soon</Tag>
  ) : (
    <Tag tone="success">Valid</Tag>
  );
}

export function Details({ details }: { readonly details: Json }) {
  const timeText = (name: string) => utcText(String(details[name]));
  return (
    <Rows
      rows={[
        { term: 'Common name', value: String(details['common_name']) },
        { term: 'DNS names', value: [details['dns_names']].flat().join(', ') },
        { term: 'Signed by', value: String(details['issuer']) },
        { term: 'Key', value: `${details['key_type']} ${details['key_bits'] || ''}` },
        { term: 'Valid from', value: timeText('not_before') },
        { term: 'Valid until', value: timeText('not_after') },
        Boolean(details['revocation_time']) && {
          term: 'Revoked at',
          value: timeText('revocation_time_rfc3339'),
        },
      ]}
    />
  );
}

const DOCUMENTS = { certificate: 'certificate', csr: 'request', ca_chain: 'chain' };

/** Shows download and copy buttons for the certificate, CSR and CA chain in a response. */
export function Documents({ data }: { readonly data: Json }) {
  return Object.entries(DOCUMENTS).map(([field, noun]) => {
    const text = [data[field] ?? []]
      .flat()
      .map((part) => `${String(part).trim()}\n`)
      .join('');
    return (
      text !== '' && (
        <div key={field} className="form-actions">
          <Button onClick={() => downloadText(`${noun}.pem`, text)}>Download {noun}</Button>
          <CopyButton text={text} label={`Copy ${noun}`} copied="Copied!" />
        </div>
      )
    );
  });
}
