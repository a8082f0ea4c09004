/**
 * Exports an aws auth mount to Vault or OpenBao (the target). Entries of its identity access list and role tag deny list apply
 * until a tidy removes them, so the expired ones are exported too. The agenda is Holdfast's schedule of background tasks.
 */

import { getRootKey, ROOT_KEY } from '../../../backends/accounts/aws-root-key.ts';
import { seconds } from '../../../backends/accounts/schedule.ts';
import { agendaRows } from '../../../backends/accounts/storage-keys.ts';
import { ACCESS_LIST, type AccessEntry } from '../../../backends/auth/aws/access-list.ts';
import { canonicalArn } from '../../../backends/auth/aws/arn.ts';
import { CERTIFICATES, type RegisteredCertificate } from '../../../backends/auth/aws/certificates.ts';
import {
  CLIENT_CONFIG,
  CLIENT_FIELDS,
  type ClientConfig,
  shownHeader,
} from '../../../backends/auth/aws/client-config.ts';
import { DENY_LIST, type DeniedTag, decodeTag } from '../../../backends/auth/aws/deny-list.ts';
import type { Ec2Login } from '../../../backends/auth/aws/ec2-login.ts';
import type { IamLogin } from '../../../backends/auth/aws/iam-login.ts';
import {
  IDENTITY_CONFIG,
  IDENTITY_FIELDS,
  type IdentityConfig,
} from '../../../backends/auth/aws/identity-config.ts';
import { type AuthType, getRole, ROLE_FIELDS, ROLES, type Role } from '../../../backends/auth/aws/role.ts';
import { INFERRED_TYPE } from '../../../backends/auth/aws/role-fields.ts';
import { STS_ROLE_FIELDS, STS_ROLES, type StsRole } from '../../../backends/auth/aws/sts-roles.ts';
import { ACCESS_TIDY, DENY_TIDY, type Settings, TIDY_FIELDS } from '../../../backends/auth/aws/tidy.ts';
import { displayTime } from '../../../base/as-migrated.ts';
import { toBase64, utf8 } from '../../../base/bytes.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, refused } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { entrySection } from '../entry-section.ts';
import { STORED } from './aws.ts';
import { TWINS, VERSION_MAX } from './aws-role.ts';
import { rewritten, strictCertificates } from './pem-export.ts';
import { fieldsWithToken } from './token-fields-export.ts';

/** Returns the `internal_data` and metadata with which the target renews a token of this method. */
const awsLoginFields: NonNullable<Exporter['login']> = async ({ view }, { internal, metadata }) => {
  // The cast is safe, because this backend's login stored the value.
  const login = internal as IamLogin | Ec2Login | undefined;
  const role = login && (await getRole(view, login.roleName));
  if (login === undefined || role?.authType !== login.type)
    throw new Unconvertible('the role of its login is unknown or deleted');
  if (login.type === 'ec2') {
    const { instanceId, region, accountId } = login.document;
    return { internal_data: { instance_id: instanceId, region, account_id: accountId } };
  }
  const { principal, roleName } = login;
  return {
    internal_data: {
      role_name: roleName,
      role_id: metadata['role_id'] ?? role.id,
      canonical_arn: canonicalArn(principal),
      client_user_id: principal.uniqueId,
      account_id: principal.accountId,
      inferred_entity_id: role.inferredRegion === '' ? '' : principal.session,
      inferred_aws_region: role.inferredRegion,
    },
    // Vault treats a token without it as that of an EC2 login.
    metadata: { ...metadata, auth_type: login.type },
  };
};

const TIME_TEXTS = { omitted: 'the texts of the times' };
const UNFINISHED = refused('a rotation of its access key is pending; let it finish, and export again');

/**
 * Exports an AWS auth mount. Without its client configuration a mount would require no server ID, and use the target's own AWS
 * credentials. Without its identity configuration, logins would get new entities.
 */
export const awsAuthExporter: Exporter = {
  // Otherwise Vault upgrades all roles at its start.
  start: async (item) => item.put('config/version', { version: 1 }),
  sections: () => [
    entrySection({ keys: CLIENT_CONFIG }, 'mount', clientFields),
    { keys: ROOT_KEY, skipped: `exported with ${CLIENT_CONFIG}` },
    entrySection({ keys: IDENTITY_CONFIG }, 'mount', identityFields),
    entrySection({ keys: ACCESS_TIDY.settings, target: STORED.accessTidy }, 'mount', tidyFields),
    entrySection({ keys: DENY_TIDY.settings, target: STORED.denyTidy }, 'mount', tidyFields),
    { keys: CERTIFICATES, path: CERTIFICATES, export: exportCertificate, ifLeftOut: 'nothing' },
    entrySection({ keys: STS_ROLES }, 'mount', (item) =>
      fieldsOf(item.json<StsRole>(), decisionsOf(STS_ROLE_FIELDS)),
    ),
    entrySection({ keys: ROLES }, 'nothing', roleFields),
    entrySection({ keys: ACCESS_LIST, target: STORED.accessList }, 'mount', instanceFields),
    // A tag is a credential, so the path omits it.
    { keys: DENY_LIST, path: () => DENY_LIST, export: exportDeniedTag, ifLeftOut: 'mount' },
    ...agendaRows(CLIENT_CONFIG).map(({ keys }) => ({ keys, skipped: 'the agenda of this cluster' })),
  ],
  login: awsLoginFields,
};

async function roleFields(item: ExportItem): Promise<Json> {
  const role = item.json<Role>();
  const fields = await fieldsWithToken(item, role, TWINS, {
    ...decisionsOf(ROLE_FIELDS),
    id: 'role_id',
    authType: 'auth_type',
    boundPrincipalIds: 'bound_iam_principal_id_list',
    hmacKey: 'hmac_key',
  });
  return { version: VERSION_MAX, ...fields, inferred_entity_type: role.inferredRegion && INFERRED_TYPE };
}

async function clientFields(item: ExportItem): Promise<Json> {
  return {
    ...fieldsOf(item.json<ClientConfig>(), {
      ...decisionsOf(CLIENT_FIELDS),
      allowedHeaders: (names) => ({ allowed_sts_header_values: names?.map(shownHeader) ?? null }),
    }),
    ...fieldsOf(await getRootKey(item.view), {
      keys: ({ accessKeyId, secretAccessKey }) => ({ access_key: accessKeyId, secret_key: secretAccessKey }),
      time: { omitted: 'Vault keeps no time of the key' },
      pending: UNFINISHED,
      previous: UNFINISHED,
    }),
  };
}

function identityFields(item: ExportItem): Json {
  const of = (type: AuthType) => (naming: IdentityConfig[AuthType]) =>
    fieldsOf(naming, {
      ...decisionsOf(IDENTITY_FIELDS[type]),
      metadata: (names) => ({ [`${type}_auth_metadata_handler`]: { auth_metadata: names } }),
    });
  return fieldsOf(item.json<IdentityConfig>(), { iam: of('iam'), ec2: of('ec2') });
}

function tidyFields(item: ExportItem): Json {
  return fieldsOf(item.json<Settings>(), {
    ...decisionsOf(TIDY_FIELDS),
    bufferMs: (ms) => ({ safety_buffer: seconds(ms) }),
  });
}

async function exportCertificate(item: ExportItem): Promise<void> {
  const certificate = item.json<RegisteredCertificate>();
  const fields = fieldsOf(certificate, {
    pem: (text) => ({ aws_public_cert: strictCertificates(text) }),
    type: 'type',
    key: { omitted: 'it follows from the certificate' },
  });
  item.put(CERTIFICATES + item.name, fields);
  item.verify(CERTIFICATES + item.name, { except: rewritten({ aws_public_cert: certificate.pem }, fields) });
}

function instanceFields(item: ExportItem): Json {
  const entry = item.json<AccessEntry>();
  return fieldsOf(entry, {
    role: 'role',
    nonce: 'client_nonce',
    isSingleLogin: 'disallow_reauthentication',
    pendingTime: 'pending_time',
    creationTime: () => ({ creation_time: displayTime(entry, 'creationTime') }),
    lastUpdatedTime: () => ({ last_updated_time: displayTime(entry, 'lastUpdatedTime') }),
    expirationTime: () => ({ expiration_time: displayTime(entry, 'expirationTime') }),
    asMigrated: TIME_TEXTS,
  });
}

async function exportDeniedTag(item: ExportItem): Promise<void> {
  const entry = item.json<DeniedTag>();
  const fields = fieldsOf(entry, {
    creationTime: () => ({ creation_time: displayTime(entry, 'creationTime') }),
    expirationTime: () => ({ expiration_time: displayTime(entry, 'expirationTime') }),
    asMigrated: TIME_TEXTS,
  });
  item.put(STORED.denyList + toBase64(utf8(decodeTag(item.name))), fields);
}
