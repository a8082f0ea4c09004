/**
 * Converts an SSH secrets mount from Vault or OpenBao. Vault has one CA. OpenBao migrates it to an issuer, and leaves the former
 * entries in place. `mustBeTaken` fails if a stored field is set and was never read.
 */

import { submittedKeyPair } from '../../../backends/engines/ssh/authority.ts';
import { getIssuers, putIssuers, withIssuer } from '../../../backends/engines/ssh/issuer.ts';
import { entryOf, type Password } from '../../../backends/engines/ssh/otp.ts';
import { CA_FIELDS, getRole, ZERO_ADDRESS } from '../../../backends/engines/ssh/role.ts';
import { EMPTY, text } from '../../../base/bytes.ts';
import type { Json } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Converter, Item, SourceLease } from '../../contract/converter.ts';
import { Unconvertible } from '../../source/storage.ts';
import type { Stored } from '../../source/stored.ts';
import { dropSwitches, sha256Hex, storedAt, writeSection } from './entries.ts';

export const PRIVATE_KEY = 'config/ca_private_key';
export const PUBLIC_KEY = 'config/ca_public_key';
/** Early versions of Vault stored the two keys here, as plain text. */
const OLD_PRIVATE_KEY = 'config/ca_bundle';
const OLD_PUBLIC_KEY = 'public_key';
export const MIGRATION_LOG = 'config/migrationLog';
export const OTP_SECRET_TYPE = 'secret_otp_type';

const TEMPLATE_SWITCHES = ['allowed_users_template', 'allowed_domains_template', 'default_user_template'];

export const sshConverter: Converter = {
  sections: () => [
    { entries: 'config/issuer/', path: 'issuer/', convert: convertIssuer },
    ...[PRIVATE_KEY, OLD_PRIVATE_KEY].map((entries) => ({
      entries,
      path: () => 'config/ca',
      convert: convertAuthority,
    })),
    writeSection('roles/', 'roles/', roleFields),
    { entries: 'config/zeroaddress', path: 'config/zeroaddress', convert: convertZeroAddress },
    ...[PUBLIC_KEY, OLD_PUBLIC_KEY, MIGRATION_LOG, 'config/issuers'].map((entries) => ({
      entries,
      skipped: 'read with the CA',
    })),
    ...['otp/', 'salt'].map((entries) => ({
      entries,
      skipped: 'read with the lease of a one-time password',
    })),
    { entries: 'keys/', skipped: 'only roles of the removed type "dynamic" use these host keys' },
  ],
  lease: convertPassword,
};

async function convertIssuer(item: Item): Promise<void> {
  const stored = item.stored().ignore('id', 'version');
  const halves = submittedKeyPair(item.env, stored.text('public_key'), stored.text('private_key'));
  putIssuers(item.view, {
    ...withIssuer(
      await getIssuers(item.view),
      { ...halves, id: item.name, name: stored.text('name') },
      { isConversion: true },
    ),
    defaultId: (await storedAt(item, 'config/issuers'))?.text('default') ?? '',
  });
}

/** Converts the mount's single CA, unless OpenBao has migrated it to an issuer. */
async function convertAuthority(item: Item): Promise<void> {
  const public_key = await keyAt(item, PUBLIC_KEY, OLD_PUBLIC_KEY);
  const private_key = await keyAt(item, PRIVATE_KEY, OLD_PRIVATE_KEY);
  // The issuer of a migrated CA may have been deleted since.
  if ((await storedAt(item, MIGRATION_LOG))?.text('hash') === sha256Hex(item, public_key + private_key))
    return;
  await item.write('issuers/import', {
    public_key,
    private_key,
    generate_signing_key: false,
    set_default: true,
  });
}

async function keyAt(item: Item, key: string, oldKey: string): Promise<string> {
  return (await storedAt(item, key))?.text('key') ?? text((await item.source.get(oldKey)) ?? EMPTY);
}

async function roleFields(stored: Stored, item: Item): Promise<Json> {
  const version = stored.number('role_version');
  const oldLengths = stored.raw('allowed_user_key_lengths');
  const signsWithSha1 = version < 2 && (await keyAt(item, PUBLIC_KEY, OLD_PUBLIC_KEY)).startsWith('ssh-rsa ');
  const backdated = stored.seconds('not_before_duration');
  dropSwitches(item, stored, `roles/${item.name}`, 'allow_wildcards_in_identity_templates');
  const fields: Json = {
    allowed_user_key_lengths: stored.raw(CA_FIELDS.allowed_user_key_lengths.vault) ?? oldLengths ?? {},
    algorithm_signer: stored.text('algorithm_signer') || (signsWithSha1 ? 'ssh-rsa' : ''),
    not_before_duration: version < 3 ? 30 : backdated,
    ttl: stored.text('ttl') || 0,
    max_ttl: stored.text('max_ttl') || 0,
    ...stored.rest(),
  };
  // Vault has no such setting: the value of a template may always be a list.
  const allowsCommas = item.product === 'vault' && TEMPLATE_SWITCHES.some((name) => fields[name]);
  return { ...(allowsCommas && { allow_commas_in_identity_templates: true }), ...fields };
}

/**
 * Converts the roles that allow every address. An excluded role is removed from the list, so that a later role with its name does
 * not inherit that.
 */
async function convertZeroAddress(item: Item): Promise<void> {
  const roles: string[] = [];
  for (const name of item.stored().texts('roles')) if (await getRole(item.view, name)) roles.push(name);
  putJson(item.view, ZERO_ADDRESS, roles);
}

/**
 * Converts the lease of a one-time password. Only the lease has the password itself, from which Holdfast derives the storage key.
 * A password that was used has no entry.
 */
async function convertPassword(item: Item, { internal, expireTime }: SourceLease): Promise<Json> {
  if (internal.text('secret_type') !== OTP_SECRET_TYPE)
    throw new Unconvertible('Holdfast cannot remove a dynamic SSH key from its host');
  const otp = internal.text('otp');
  const entry = entryOf(item.env, otp);
  const unused = await storedAt(
    item,
    `otp/${sha256Hex(item, text((await item.source.get('salt')) ?? EMPTY) + otp)}`,
  );
  if (unused !== undefined) {
    const password: Password = {
      ip: unused.text('ip'),
      username: unused.text('username'),
      role: unused.text('role_name'),
      expireTime,
    };
    unused.mustBeTaken();
    putJson(item.view, entry, password);
  }
  return { entry };
}
