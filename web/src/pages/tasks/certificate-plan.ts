/**
 * The guided task that sets up a PKI engine and issues a first certificate. `propose` fills in the form's defaults, `check`
 * validates them, and the plan lists the API writes. A step's `existing` says how to detect that its item exists, and what
 * replacing it would do.
 */
import { sysMountTune } from '@holdfast/api/endpoints/sys-mounts';
import { type ApiResponse, call, type Json } from '../../api/call.ts';
import { encodePath } from '../../api/endpoint-request.ts';
import type { Target } from '../../components/call-text.ts';
import { mountRoute, pkiRoute } from '../../route-paths.ts';
import { pki } from '../pki/endpoints.ts';
import { PROPOSED } from '../pki/operations.ts';
import { checkMount, checkName, durationLabel, freePath } from './input.ts';
import { inMount, mounting, type Plan, type Presence, presenceOf } from './plan.ts';
import type { Start } from './task-page.tsx';
import type { TaskSetup } from './use-task.ts';

export type CertificateValues = Readonly<
  Record<'domain' | 'host' | 'ttl' | 'mount' | 'ca' | 'caTtl' | 'role' | 'keyType' | 'address', string>
>;

const DNS_NAME = /^(?:[a-z0-9](?:[a-z0-9-]*[a-z0-9])?(?:\.(?!$)|$))+$/i;

export function certificateTask(
  { mounts, wanted }: Start,
  target: Target,
): TaskSetup<CertificateValues, ApiResponse> {
  return {
    propose: ({ domain = PROPOSED.domain, ...typed }) => ({
      domain,
      host: `www.${domain}`,
      ttl: PROPOSED.leafTtl,
      // Propose an unused path unless the user came from a mount, so that an existing CA does not get a new role by accident.
      mount: wanted ?? freePath(mounts.secret, 'pki'),
      ca: `${domain} Root CA`,
      caTtl: PROPOSED.rootTtl,
      role: domain.replaceAll('.', '-'),
      keyType: 'ec',
      address: target.origin,
      ...typed,
    }),
    check: ({ domain, host, ttl, caTtl, mount, ca, role, address }) => ({
      domain: DNS_NAME.test(domain) ? undefined : 'Enter a domain, such as example.com.',
      host:
        DNS_NAME.test(host.replace(/^\*\./, '')) &&
        `.${host}`.toLowerCase().endsWith(`.${domain}`.toLowerCase())
          ? undefined
          : 'Enter the domain, or a name below it.',
      ttl: hoursOf(ttl) < hoursOf(caTtl) ? undefined : 'A certificate must expire before its CA.',
      mount: checkMount(mounts.secret, mount, 'pki'),
      ca: ca === '' ? 'This field is required.' : undefined,
      role: checkName(role),
      address: /^https?:\/\/[^\s,?#]+$/.test(address)
        ? undefined
        : 'Enter a URL, such as https://vault.example.com:8200.',
    }),
    plan: (values) => planOf(values, target.namespace ?? ''),
  };
}

function hoursOf(ttl: string): number {
  return Number.parseInt(ttl, 10);
}

function planOf(values: CertificateValues, namespace: string): Plan<ApiResponse> {
  const { domain, host, ttl, mount: path, ca, caTtl, role, keyType } = values;
  const mount = `${path}/`;
  const write = (endpoint: string, body: Json) => call(pki(endpoint), 'update', body, { mount });
  const findIssuer = () => presenceOf(call(pki('issuers'), 'list', { limit: 1 }, { mount }));
  /** Treats a setting as already present if the mount has an issuer, so that the settings of a CA in service are kept. */
  const beforeIssuer = (find: () => Promise<Presence>) =>
    inMount('secret', path, async () => {
      const issuer = await findIssuer();
      return issuer === 'absent' ? find() : issuer;
    });
  const base = `${values.address.replace(/\/+$/, '')}/v1/${encodePath(namespace === '' ? path : `${namespace}/${path}`)}`;
  return [
    mounting('secret', path, { type: 'pki' }, { title: 'PKI engine', to: pkiRoute(mount) }),
    {
      path: `sys/mounts/${path}/tune`,
      title: 'Maximum TTL',
      detail: `Raised to ${durationLabel(caTtl)}, because it limits the lifetime of the CA.`,
      to: mountRoute(mount),
      existing: {
        find: beforeIssuer(() =>
          presenceOf(
            call(sysMountTune, 'read', { path }),
            (data) => Number(data['max_lease_ttl']) >= 3600 * hoursOf(caTtl),
          ),
        ),
      },
      run: () => call(sysMountTune, 'update', { path, max_lease_ttl: caTtl }),
    },
    {
      path: `${mount}config/urls`,
      title: 'Issuer, CRL and OCSP URLs',
      detail: `Written into certificates, below ${base}.`,
      existing: {
        find: beforeIssuer(() =>
          presenceOf(call(pki('config/urls'), 'read', {}, { mount }), (data) =>
            Object.values(data).some((urls) => Array.isArray(urls) && urls.length > 0),
          ),
        ),
      },
      run: () =>
        write('config/urls', {
          issuing_certificates: [`${base}/ca`],
          crl_distribution_points: [`${base}/crl`],
          ocsp_servers: [`${base}/ocsp`],
        }),
    },
    {
      path: `${mount}root/generate/internal`,
      title: 'Root CA',
      detail: `${ca}, valid for ${durationLabel(caTtl)}. Its key never leaves the server.`,
      to: pkiRoute(mount, 'issuer', 'default'),
      existing: { find: inMount('secret', path, findIssuer) },
      run: () =>
        write('root/generate/{exported}', {
          exported: 'internal',
          common_name: ca,
          exclude_cn_from_sans: true,
          ttl: caTtl,
          key_type: keyType,
        }),
    },
    {
      path: `${mount}roles/${role}`,
      title: 'Role',
      detail: `Issues certificates for ${domain} and its subdomains, valid for up to ${durationLabel(ttl)}.`,
      to: pkiRoute(mount, 'role', role),
      existing: {
        find: inMount('secret', path, () =>
          presenceOf(call(pki('roles/{name}'), 'read', { name: role }, { mount })),
        ),
        replacing: 'all settings of the role are reset. Its certificates stay valid.',
      },
      run: () =>
        write('roles/{name}', {
          name: role,
          allowed_domains: [domain],
          allow_subdomains: true,
          allow_bare_domains: true,
          allow_localhost: false,
          allow_ip_sans: false,
          key_type: keyType,
          ttl,
          max_ttl: ttl,
        }),
    },
    {
      path: `${mount}issue/${role}`,
      title: 'First certificate',
      detail: `For ${host}, with a new private key.`,
      to: pkiRoute(mount, 'certificates'),
      run: () => write('issue/{role}', { role, common_name: host }),
    },
  ];
}
