/**
 * Exports an SSH secrets mount to Vault or OpenBao (the target). OpenBao gets every issuer, and Vault gets the default one as its
 * CA.
 */

import {
  DEFAULT_REF,
  findIssuer,
  getIssuers,
  type Issuer,
  type Issuers,
  KEY,
} from '../../../backends/engines/ssh/issuer.ts';
import type { Options } from '../../../backends/engines/ssh/openssh/certificate.ts';
import { pairOf, privateKeyFile } from '../../../backends/engines/ssh/openssh/private-key.ts';
import { PASSWORDS, type Password } from '../../../backends/engines/ssh/otp.ts';
import {
  CA_FIELDS,
  type CaRole,
  itemsOf,
  OTP_FIELDS,
  type OtpRole,
  ROLES,
  type Role,
  ZERO_ADDRESS,
} from '../../../backends/engines/ssh/role.ts';
import { withFlags } from '../../../backends/engines/ssh/terms.ts';
import { EMPTY, fromBase64, toHex } from '../../../base/bytes.ts';
import { addressBytes } from '../../../base/cidr.ts';
import { lowerUuid, uuid } from '../../../base/ids.ts';
import { paceOf } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { goDuration } from '../../../base/time.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, durationOf, fieldsOf, goTimeOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { MIGRATION_LOG, OTP_SECRET_TYPE, PRIVATE_KEY, PUBLIC_KEY } from './ssh.ts';

/** The target upgrades a role of an earlier version. */
const ROLE_VERSIONS = { vault: 3, openbao: 4 } as const;

const IPV4_BYTES = 4;

const NORMALIZED = [
  'cidr_list',
  'exclude_cidr_list',
  'allowed_critical_options',
  'allowed_extensions',
  'default_critical_options',
  'default_extensions',
  'issuer_ref',
];

/** The templates whose value is an ID that the server has generated. */
const ID_TEMPLATE =
  /\{\{\s*identity\.(?:entity|entity\.aliases\.[^.{}]+|groups\.(?:names|ids)\.[^.{}]+)\.id\s*\}\}/g;

export const sshExporter: Exporter = {
  // Writes OpenBao's migration log. OpenBao migrates a mount unless the log has the hash of the two legacy CA keys, which are
  // empty here.
  async start(item) {
    if (item.target.product !== 'openbao') return;
    const hash = toHex(item.env.crypto.sha256(EMPTY));
    item.put(MIGRATION_LOG, { hash, created: goTimeOf(item.now), issuer_id: '', migrationVersion: 1 });
  },
  sections: () => [
    { keys: KEY, export: exportIssuers, ifLeftOut: 'nothing' },
    { keys: ROLES, path: 'roles/', export: exportRole, ifLeftOut: 'nothing' },
    { keys: ZERO_ADDRESS, path: 'config/zeroaddress', export: exportZeroAddress, ifLeftOut: 'nothing' },
    { keys: PASSWORDS, export: reportPassword, ifLeftOut: 'nothing' },
  ],
  // The lease can still be looked up and revoked. The password that it names was never issued.
  lease: async ({ env }) => ({ internal: { secret_type: OTP_SECRET_TYPE, otp: uuid(env.entropy) } }),
};

/** Holdfast reads the lists and flags of a role more leniently than the target, so they are normalized. */
async function exportRole(item: ExportItem): Promise<void> {
  const role = item.json<Role>();
  const stored: Json = role;
  const fields =
    role.key_type === 'otp' ? otpFieldsOf(role) : caFieldsOf(item, role, await getIssuers(item.view));
  item.put(`roles/${item.name}`, { ...fields, role_version: ROLE_VERSIONS[item.target.product] });
  const except = NORMALIZED.filter((name) => JSON.stringify(fields[name]) !== JSON.stringify(stored[name]));
  item.verify(`roles/${item.name}`, { except });
}

async function exportIssuers(item: ExportItem): Promise<void> {
  const issuers = item.json<Issuers>();
  const chosen = issuers.all.find(({ id }) => id === issuers.defaultId);
  const config = fieldsOf(issuers, {
    all: { omitted: 'each has its own entry' },
    defaultId: () => ({ default: chosen?.id ?? '' }),
  });
  const isOpenBao = item.target.product === 'openbao';
  if (isOpenBao) item.put('config/issuers', config);
  const pace = paceOf(item.env);
  for (const issuer of issuers.all) {
    await item.part(`issuer/${issuer.id}`, async () => {
      const entry = entryOf(item, issuer);
      if (isOpenBao) {
        item.put(`config/issuer/${issuer.id}`, { ...entry, version: 1 });
        item.verify(`issuer/${issuer.id}`);
      } else if (issuer === chosen) {
        item.put(PUBLIC_KEY, { key: entry['public_key'] });
        if (issuer.privateKey !== '') item.put(PRIVATE_KEY, { key: entry['private_key'] });
      } else throw new Unconvertible('Vault has one CA in a mount, and gets only the default issuer');
      if (issuer === chosen) item.verify('config/ca');
    });
    await pace();
  }
}

function entryOf({ env: { crypto } }: ExportItem, issuer: Issuer): Json {
  return fieldsOf(issuer, {
    id: 'id',
    name: 'name',
    publicKey: 'public_key',
    privateKey: (der) => ({
      private_key: der && privateKeyFile(crypto.keys, pairOf(crypto.keys, fromBase64(der) ?? EMPTY)),
    }),
  });
}

/**
 * Exports the roles that allow every address. A role that was left out is removed from the list, so that a later role with its
 * name does not inherit that.
 */
async function exportZeroAddress(item: ExportItem): Promise<void> {
  const listed = item.json<readonly string[]>();
  const roles = listed.filter((name) => !item.isLeftOut(`roles/${name}`));
  item.put('config/zeroaddress', { roles });
  if (roles.length === listed.length) item.verify('config/zeroaddress');
}

/**
 * Reports a one-time password that cannot be exported. The target finds it by a salted hash, and the salt cannot be empty.
 * Holdfast has only the unsalted hash.
 */
async function reportPassword(item: ExportItem): Promise<void> {
  const { role, expireTime } = item.json<Password>();
  if (expireTime > item.now)
    item.report(
      'login',
      'its unused one-time passwords do not work on the target, because Holdfast stores only their hashes; request new ones there',
      `creds/${role}`,
    );
}

function otpFieldsOf(role: OtpRole): Json {
  return fieldsOf(role, {
    ...decisionsOf(OTP_FIELDS),
    cidr_list: (list) => ({ cidr_list: rangesOf(list) }),
    exclude_cidr_list: (list) => ({ exclude_cidr_list: rangesOf(list) }),
  });
}

function caFieldsOf(item: ExportItem, role: CaRole, issuers: Issuers): Json {
  return fieldsOf(role, {
    ...decisionsOf(CA_FIELDS),
    allowed_critical_options: (list) => ({ allowed_critical_options: namesOf(list) }),
    allowed_extensions: (list) => ({ allowed_extensions: namesOf(list) }),
    default_critical_options: (options) => ({ default_critical_options: flagsOf(options) }),
    default_extensions: (options) => ({ default_extensions: flagsOf(options) }),
    ttl: (seconds) => ({ ttl: goDuration(seconds * 1000) }),
    max_ttl: (seconds) => ({ max_ttl: goDuration(seconds * 1000) }),
    not_before_duration: (seconds) => ({ not_before_duration: durationOf(seconds * 1000) }),
    allow_empty_principals: () => emptyPrincipalsOf(item, role),
    allow_commas_in_identity_templates: () => commasOf(item, role),
    issuer_ref: (ref = DEFAULT_REF) => issuerRefOf(item, issuers, ref),
  });
}

/** The lists of principals of the types of certificate that the role signs. */
function principalLists(role: CaRole): readonly ('allowed_users' | 'allowed_domains')[] {
  return [
    ...(role.allow_user_certificates ? (['allowed_users'] as const) : []),
    ...(role.allow_host_certificates ? (['allowed_domains'] as const) : []),
  ];
}

function emptyPrincipalsOf(item: ExportItem, role: CaRole): Json {
  const allowsAll = principalLists(role).some((list) => role[list] === '*');
  if (item.target.product === 'openbao' && allowsAll && !role.allow_empty_principals)
    item.report(
      'warning',
      'it allows every principal, so OpenBao also signs a certificate without principals, despite allow_empty_principals',
    );
  return { allow_empty_principals: role.allow_empty_principals };
}

/**
 * Returns the setting that allows commas in identity templates, and fails if the target cannot forbid them. A template in
 * `default_user` is not checked, because its names must be allowed too.
 */
function commasOf(item: ExportItem, role: CaRole): Json {
  const allows = role.allow_commas_in_identity_templates ?? false;
  const isRestricted =
    !allows &&
    principalLists(role).some(
      (list) => role[`${list}_template`] && role[list].replace(ID_TEMPLATE, '').includes('{{'),
    );
  if (item.target.product === 'vault') {
    if (!isRestricted) return {};
    throw new Unconvertible(
      'on Vault, a comma in a value of the entity would add principals; set allow_commas_in_identity_templates to accept that',
    );
  }
  if (isRestricted)
    item.report(
      'warning',
      'OpenBao trims the spaces around a value of the entity in a list of principals, whereas Holdfast refuses such a value',
    );
  return { allow_commas_in_identity_templates: allows };
}

function issuerRefOf({ target }: ExportItem, issuers: Issuers, ref: string): Json {
  const isDefault = ref.toLowerCase() === DEFAULT_REF;
  const issuer = findIssuer(issuers, ref);
  if (target.product === 'openbao')
    return { issuer_ref: isDefault ? DEFAULT_REF : issuer?.id === lowerUuid(ref) ? issuer.id : ref };
  if (isDefault || issuer?.id === issuers.defaultId) return {};
  throw new Unconvertible(
    'Vault would sign with the default issuer instead of its issuer_ref; move the role and its issuer to a mount of their own',
  );
}

/** The target needs the length of each range, and takes no spaces, zones or leading zeros. It counts the length of a mapped IPv4 range in IPv6. */
function rangesOf(list: string): string {
  const ranges = itemsOf(list).map((range) => {
    const [address = '', length] = range.replace(/%[^/]*/, '').split('/');
    const bytes = addressBytes(address);
    return bytes?.length === IPV4_BYTES
      ? `${bytes.join('.')}/${length ?? 32}`
      : `${address}/${length ?? 128}`;
  });
  return ranges.join();
}

/**
 * Normalizes a list of names, since the target treats spaces as part of a name. An empty list and a single star may allow all, so
 * no other list becomes one.
 */
function namesOf(list: string): string {
  const names = itemsOf(list).join();
  return names === '' || names === '*' ? list : names;
}

/** The target would write a flag into the certificate even if its value is `false`. */
function flagsOf(options: Options): Options {
  try {
    return withFlags(options);
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    throw new Unconvertible(
      'the target would set a flag among its default options or extensions whatever its value; make the value empty, true or false',
    );
  }
}
