/**
 * Determines how the caller of an import logs in, and which items of an auth method that login depends on, so that the import
 * does not break it. Where the token does not reveal which user or role is the caller's, any of them is assumed to be.
 */

import { X509Certificate } from 'node:crypto';
import { currentType } from '@holdfast/api/mount-aliases';
import { mapOf, type Tree, type TreeMap, textOf, textsOf } from '../../../output/tree.ts';
import { without } from './fields.ts';

/** An auth method with which the caller logs in. */
export type Login = {
  readonly mount: string;
  readonly type: string;
  /** The mount's accessor, and also the source's once the import gives the mount that one. */
  readonly accessors: Set<string>;
  /** The name of the caller's entity alias at this mount; '' if there is none. */
  readonly alias: string;
  /** The user name in lower case, or '' if unknown. */
  readonly user: string;
  readonly role: string;
  readonly meta: TreeMap;
};

/** The metadata field with the role's name, where that is not `role`. Claims and secret IDs can set the other fields. */
const ROLE_FIELDS: Readonly<Record<string, string>> = { approle: 'role_name', cert: 'cert_name' };

/**
 * Returns the caller's logins: the auth method that issued the token. For a child token, all auth methods at which its entity has
 * an alias. Failing that, all that were `enabledHere`.
 */
export function loginsOf(
  token: TreeMap,
  entity: TreeMap,
  mounts: TreeMap,
  enabledHere: TreeMap,
): readonly Login[] {
  const isFrom = (mount: string) => textOf(token.get('path')).startsWith(mount);
  const loginAt = ([path, row]: readonly [string, Tree]): Login => {
    const mount = `auth/${path}`;
    const [type, accessor] = [
      currentType(textOf(mapOf(row).get('type'))),
      textOf(mapOf(row).get('accessor')),
    ];
    const alias = aliasesOf(entity).find((one) => one.get('mount_accessor') === accessor);
    const meta = mapOf(isFrom(mount) ? token.get('meta') : alias?.get('metadata'));
    return {
      mount,
      type,
      meta,
      accessors: new Set([accessor]),
      alias: textOf(alias?.get('name')),
      user: textOf(meta.get('username') ?? (type === 'ldap' ? meta : alias)?.get('name')).toLowerCase(),
      role: textOf(meta.get(ROLE_FIELDS[type] ?? 'role')).toLowerCase(),
    };
  };
  const all = [...without(mounts, ['token/'])].map(loginAt);
  return (
    [all.filter(({ mount }) => isFrom(mount)), all.filter(({ alias }) => alias !== '')].find(
      (logins) => logins.length > 0,
    ) ?? [...enabledHere].map(loginAt)
  );
}

export function aliasesOf(entity: TreeMap): readonly TreeMap[] {
  return [entity.get('aliases') ?? []].flat().map((alias) => mapOf(alias));
}

/**
 * Whether the caller's login may depend on the item `<folder>/<name>` of its auth mount. `present` is that item on this server,
 * if it exists. Group mappings and CRLs are checked elsewhere.
 */
export function dependsOn(
  { type, user, role, meta }: Login,
  folder: string,
  name: string,
  present: TreeMap | undefined,
): boolean {
  const isNamed = (own: string) => own === name.toLowerCase() || (own === '' && present !== undefined);
  const mayBe = (field: string, value: Tree | undefined) => !meta.has(field) || meta.get(field) === value;
  const mayBeEc2 = mayBe('auth_type', 'ec2');
  switch (folder) {
    case 'config':
      if (name.startsWith('sts/')) return mayBe('account_id', name.slice('sts/'.length));
      if (name.startsWith('certificate/')) return mayBeEc2 && present !== undefined;
      return !name.startsWith('tidy/');
    case 'users':
      return isNamed(user) || (type === 'github' && name === 'default');
    case 'role':
    case 'certs':
      // An IAM login shows only the ID of its role.
      return isNamed(role) && (type !== 'aws' || mayBe('role_id', present?.get('role_id')));
    case 'identity-accesslist':
      return mayBeEc2 && present !== undefined && mayBe('instance_id', name);
    case 'roletag-denylist':
      return mayBeEc2;
    default:
      return false;
  }
}

/**
 * Whether a CRL is known to list no certificate of the caller's chain. `list` is its URL or its serial numbers, and `trusted` the PEM
 * of the caller's role. Only the client has an intermediate CA that the role lacks.
 */
export function isAbsentFromCrl({ meta }: Login, list: Tree, trusted: string): boolean {
  if (!Array.isArray(list)) return false;
  if (list.length === 0) return true;
  const serial = textOf(meta.get('serial_number'));
  const certificates = certificatesIn(trusted);
  const serials = certificates.map(({ serialNumber }) =>
    serialNumber.replace(/\w+/, (hex) => BigInt(`0x${hex}`).toString()),
  );
  const issuerKeyId = textOf(meta.get('authority_key_id')).replaceAll(':', '');
  // The extension subjectKeyIdentifier (2.5.29.14) in DER: its OID, and two nested octet strings.
  const hasIssuer = certificates.some(
    ({ raw }) =>
      issuerKeyId !== '' &&
      raw
        .toString('hex')
        .split(/0603551d0e04..04../)[1]
        ?.startsWith(issuerKeyId),
  );
  return (
    (hasIssuer || serials.includes(serial)) &&
    !textsOf(list).some((one) => one === serial || serials.includes(one))
  );
}

/** Parses the certificates of a PEM text. Empty if any of them cannot be parsed. */
function certificatesIn(pem: string): readonly X509Certificate[] {
  try {
    return (pem.match(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----/g) ?? []).map(
      (one) => new X509Certificate(one),
    );
  } catch {
    return [];
  }
}
