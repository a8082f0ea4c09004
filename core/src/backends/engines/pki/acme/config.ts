/** config/acme, and the role and issuer that an ACME directory URL selects. */

import { ACME_SETTINGS, pkiConfigAcme } from '@holdfast/api/endpoints/pki-acme';
import { withoutTrailingSlashes } from '@holdfast/api/text';
import { addressBytes, isCidr } from '../../../../base/cidr.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { type Route, routes } from '../../../../model/logical/context.ts';
import type { Response } from '../../../../model/logical/request.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { findIssuer, getCatalog, requireIssuer } from '../catalog.ts';
import type { Role } from '../role.ts';
import { getRole, openRole } from '../role.ts';
import { type Call, configAt, type Settings } from '../settings.ts';
import { clusterConfig } from '../urls.ts';
import { problem } from './problem.ts';

const RANGE_FIELDS = ['challenge_permitted_ip_ranges', 'challenge_excluded_ip_ranges'] as const;

export const acmeConfig = configAt('config/acme', ACME_SETTINGS, {
  allowed_roles: ['*'],
  allowed_issuers: ['*'],
});

export const acmeConfigRoutes: readonly Route[] = routes(pkiConfigAcme, () => ({
  read: acmeConfig.read,
  update: configure,
}));

type Config = Settings<typeof ACME_SETTINGS>;

export type DirectoryParameters = {
  readonly role: string | undefined;
  readonly issuer_ref: string | undefined;
};

export type Directory = {
  /** The path relative to the mount, and the full URL. Both end with `acme/`. */
  readonly path: string;
  readonly url: string;
  readonly config: Config;
  readonly role: Role;
  readonly issuerId: string;
};

export function directoryPath({ role, issuer_ref }: DirectoryParameters): string {
  return `${issuer_ref ? `issuer/${issuer_ref}/` : ''}${role ? `roles/${role}/` : ''}acme/`;
}

async function mountUrl(view: ReadTx): Promise<string> {
  const { path } = await clusterConfig.get(view);
  if (path === '')
    throw badRequest("ACME feature requires local cluster 'path' field configuration to be set");
  return `${withoutTrailingSlashes(path)}/`;
}

async function usableRole(view: ReadTx, name: string, before: string): Promise<Role> {
  const role = await getRole(view, name);
  if (role === undefined) throw badRequest(`${before}role does not exist`);
  if (role.no_store) throw badRequest(`${before}role can not be used as NoStore is set to true`);
  return role;
}

function defaultRoleName({ default_directory_policy: policy }: Config): string | undefined {
  return /^role:(.+)$/.exec(policy)?.[1];
}

function allowsRole({ allowed_roles: allowed }: Config, name: string): boolean {
  return allowed.includes('*') || allowed.includes(name);
}

/**
 * Resolves the ACME directory of a request's path. Throws an ACME problem if ACME is disabled, or does not allow the role or
 * issuer.
 */
export async function directoryAt(view: ReadTx, parameters: DirectoryParameters): Promise<Directory> {
  const config = await acmeConfig.get(view);
  if (!config.enabled)
    throw problem('serverInternal', 'ACME is disabled on this mount; config/acme enables it', 404);
  const name = parameters.role ?? defaultRoleName(config);
  if (name === undefined && config.default_directory_policy === 'forbid')
    throw problem('unauthorized', 'default directory not allowed by ACME policy');
  if (name !== undefined && !allowsRole(config, name))
    throw problem('unauthorized', 'specified role not allowed by ACME policy');
  const role = name === undefined ? openRole() : await usableRole(view, name, '');
  const catalog = await getCatalog(view);
  const { id } = requireIssuer(catalog, parameters.issuer_ref ?? role.issuer_ref, '');
  if (!config.allowed_issuers.some((allowed) => allowed === '*' || findIssuer(catalog, allowed)?.id === id))
    throw problem('unauthorized', 'specified issuer not allowed by ACME policy');
  const path = directoryPath(parameters);
  const usages = name !== undefined && config.allow_role_ext_key_usage ? {} : SERVERS_ONLY;
  return { path, url: (await mountUrl(view)) + path, config, role: { ...role, ...usages }, issuerId: id };
}

const SERVERS_ONLY: Partial<Role> = {
  server_flag: true,
  client_flag: false,
  code_signing_flag: false,
  email_protection_flag: false,
  ext_key_usage: [],
  ext_key_usage_oids: [],
};

/**
 * Returns the names in `allowed_roles` or `allowed_issuers`, or none for "*". Throws Refusal 400 if the list is empty, or mixes
 * "*" with names.
 */
function namedIn(config: Config, kind: 'role' | 'issuer'): readonly string[] {
  const names = config[`allowed_${kind}s`];
  if (names.length === 0)
    throw badRequest(
      `allowed_${kind}s must take a non-zero length value; specify '*' as the value to allow anything or specify enabled=false to disable ACME entirely`,
    );
  if (names.length > 1 && names.includes('*'))
    throw badRequest(`cannot use '*' as ${kind} name at index ${names.indexOf('*')}`);
  return names.filter((name) => name !== '*');
}

function isResolver(address: string): boolean {
  const [, v6, v4, port] = /^(?:\[(.+)\]|([\d.]+)):([1-9]\d*)$/.exec(address) ?? [];
  return addressBytes(v6 ?? v4 ?? '') !== undefined && Number(port) <= 0xffff;
}

async function configure(call: Call<typeof pkiConfigAcme>): Promise<Response> {
  const { view } = call;
  const config = await acmeConfig.change(call);
  const { default_directory_policy: policy } = config;
  const { choices } = ACME_SETTINGS.eab_policy;
  if (!choices.includes(config.eab_policy))
    throw badRequest(`invalid eab policy name provided, valid values are '${choices.join("', '")}'`);
  if (config.dns_resolver !== '' && !isResolver(config.dns_resolver))
    throw badRequest(
      'failed to parse DNS resolver address: expected an IP address with a port, as 10.0.0.2:53',
    );
  for (const name of RANGE_FIELDS) {
    const wrong = config[name].find((range) => !isCidr(range));
    if (wrong !== undefined) throw badRequest(`invalid CIDR or IP address in ${name}: ${wrong}`);
  }
  if (config.max_ttl < 1000) throw badRequest('invalid max_ttl value, must be greater than 0');
  const name = defaultRoleName(config);
  if (name !== undefined) {
    await usableRole(view, name, `default directory policy role ${name} is not a valid ACME role: `);
    if (!allowsRole(config, name))
      throw badRequest(
        `default directory policy ${policy} was not specified in allowed_roles: [${config.allowed_roles.join(' ')}]`,
      );
  } else if (policy !== 'forbid' && policy !== 'sign-verbatim') {
    throw badRequest(
      `invalid default_directory_policy: string ${policy} not a valid Default Directory Policy`,
    );
  }
  for (const role of namedIn(config, 'role'))
    await usableRole(view, role, `allowed_role ${role} is not a valid acme role: `);
  for (const issuer of namedIn(config, 'issuer'))
    requireIssuer(
      await getCatalog(view),
      issuer,
      `failed validating allowed_issuers: unable to fetch issuer: ${issuer}: `,
    );
  // Terraform writes both configurations at once. With Vault that works because it retries the 500.
  const lacksPath = config.enabled && (await clusterConfig.get(view)).path === '';
  return {
    ...(await acmeConfig.read(call)),
    ...(lacksPath && { warnings: ['ACME requests fail until "path" is set in config/cluster.'] }),
  };
}
