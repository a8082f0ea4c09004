/**
 * Exports the dynamic and static roles of the database secrets engine to Vault or OpenBao (the target). Their statements are
 * rewritten where needed, so that the target's Go plugins run the same commands as Holdfast.
 */
import type { Password } from '../../../backends/accounts/password.ts';
import {
  type Connection,
  dialectOf,
  getConnection,
  usernameTemplateOf,
} from '../../../backends/engines/database/connection.ts';
import type { Credential } from '../../../backends/engines/database/credential.ts';
import {
  decoded,
  unpacked,
  withTidyPlaceholders,
} from '../../../backends/engines/database/dialects/statements.ts';
import {
  accountOf,
  ROLE_FIELDS,
  type Role,
  STATIC_ROLE_FIELDS,
  type StaticRole,
} from '../../../backends/engines/database/role.ts';
import { isPrivateKey } from '../../../backends/engines/database/rsa-key.ts';
import { toBase64, utf8 } from '../../../base/bytes.ts';
import { sameJson, tryParseJson } from '../../../base/json.ts';
import { shownFields } from '../../../model/logical/field-table.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { ExportItem } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, omitted } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { rewritten } from '../auth/pem-export.ts';
import { passwordOf, putIntent, staticRotationOf, UNFINISHED } from './accounts/passwords-export.ts';
import { CREDENTIAL_TYPES } from './database.ts';

type Statements = readonly string[];

export async function exportRole(item: ExportItem): Promise<void> {
  const role = item.json<Role>();
  const connection = await getConnection(item.view, role.connection);
  const dialect = connection && dialectOf(connection);
  if (connection?.details.self_managed)
    throw new Unconvertible('a self-managed connection serves only static roles');
  if (connection && role.revocation.length === 0 && foldsNames(connection, role))
    throw new Unconvertible(
      'its users would outlive their leases, because creation_statements has {{name}} without quotes: set revocation_statements',
    );
  if (dialect && dialect.kind !== 'redis' && role.credential.type === 'client_certificate')
    item.report(
      'loss',
      'the plugin of the target does not support client certificates, so the role generates nothing',
    );
  const statements = {
    creation: dialect?.kind === 'redis' ? aclRulesOf(role.creation) : sqlFor(connection, role.creation),
    revocation: revocationOf(connection, role.revocation, dialect?.hostsIn?.(role.creation)),
    renewal: sqlFor(connection, role.renewal),
    rollback: sqlFor(connection, role.rollback),
  };
  const fields = fieldsOf(role, {
    ...decisionsOf(ROLE_FIELDS),
    name: { omitted: 'in the key' },
    credential: credentialFields,
    creation: () => ({ statements }),
    ...omitted('in statements', 'revocation', 'renewal', 'rollback'),
  });
  item.put(`role/${role.name}`, fields);
  const except = rewritten(
    shownFields(ROLE_FIELDS, role),
    shownFields(ROLE_FIELDS, { ...role, ...statements }),
  );
  if (except.length > 0)
    item.report('note', 'its statements are rewritten, so that the target runs the same as Holdfast');
  item.verify(item.path, { except });
}

export async function exportStaticRole(item: ExportItem): Promise<void> {
  const role = item.json<StaticRole>();
  const { name, username } = role;
  const path = `static-roles/${name}`;
  const connection = await getConnection(item.view, role.connection);
  const owner = connection ? accountOf(role, connection).owner : (`static/${name}` as const);
  const isRoot = owner.startsWith('root/');
  const stored = await passwordOf(item, owner, path);
  // The connection rolls an unfinished rotation of its own password back.
  const { pending: _ofRoot, ...settled } = stored;
  const password: Password = isRoot ? settled : stored;
  const isSelfManaged = connection?.details.self_managed === true;
  // The intents of the target lose a private key.
  if (password.pending !== undefined && (isSelfManaged || isPrivateKey(password.pending)))
    throw new Unconvertible(UNFINISHED);
  const { fields, pending, except } = await staticRotationOf(item, {
    path,
    schedule: role.schedule,
    password,
    hasCron: item.target.product === 'vault',
    obstacle: isRoot
      ? 'its user is the root user, and the target would lock the connection out. Give the connection another user'
      : isSelfManaged
        ? 'the target does not support self_managed. Give the connection a root user'
        : undefined,
  });
  const { current } = password;
  const credential = isPrivateKey(current) ? { private_key: toBase64(utf8(current)) } : { password: current };
  const rotation = sqlFor(connection, role.statements);
  item.put(
    `static-role/${name}`,
    fieldsOf(role, {
      name: 'name',
      ...decisionsOf(STATIC_ROLE_FIELDS),
      credential: credentialFields,
      username: () => ({ static_account: { username, ...credential, ...fields } }),
      statements: () => ({ statements: { rotation } }),
      schedule: { omitted: 'in static_account' },
    }),
  );
  if (pending !== undefined && !isRoot && !isSelfManaged && !isPrivateKey(pending)) {
    const { last_vault_rotation } = fields;
    putIntent(item, 'staticRotationKey', {
      role_name: name,
      username,
      new_password: pending,
      last_vault_rotation,
    });
  }
  if (connection && dialectOf(connection)?.kind === 'mysql' && rotation.length === 0)
    item.report('note', "without rotation_statements, the target rotates only the account whose host is '%'");
  item.verify(path, {
    except: [...except, ...(rotation === role.statements ? [] : ['rotation_statements'])],
  });
  if (connection && !item.isLeftOut(`config/${connection.name}`))
    item.verify(`static-creds/${name}`, { except });
}

/**
 * Normalizes placeholders. Go fills only their exact spelling, so `'{{ password }}'` would itself become the password. Returns
 * the same list if nothing changes.
 */
export function sqlFor(connection: Connection | undefined, statements: Statements): Statements {
  if (connection?.external) return statements;
  const tidy = statements.map((statement) => {
    const plain = decoded(statement);
    return withTidyPlaceholders(plain) === plain ? statement : withTidyPlaceholders(plain);
  });
  return sameJson(tidy, statements) ? statements : tidy;
}

/**
 * Returns the revocation statements to export. Without statements, Holdfast drops the MySQL accounts on `hosts`, and Go only that
 * on any host.
 */
export function revocationOf(
  connection: Connection | undefined,
  statements: Statements,
  hosts: readonly string[] = [],
): Statements {
  if (unpacked(statements).length === 0 && hosts.some((host) => host !== '%'))
    return hosts.map((host) => `DROP USER IF EXISTS '{{name}}'@'${host}'`);
  // Go would run nothing, and count the user as revoked.
  const isBlank = !connection?.external && statements.length > 0 && unpacked(statements).length === 0;
  return isBlank ? [] : sqlFor(connection, statements);
}

/**
 * Whether the role creates PostgreSQL users with an unquoted name, which the database lowercases. The Go plugin then finds no
 * user to drop, and reports success.
 */
export function foldsNames(connection: Connection, { creation }: Role): boolean {
  return (
    dialectOf(connection)?.kind === 'postgresql' &&
    !/\|\s*lowercase\s*-?\}\}$/.test(usernameTemplateOf(connection)) &&
    unpacked(creation).some((statement) =>
      /\bCREATE\s+(?:ROLE|USER)\s+\{\{(?:user)?name\}\}/i.test(statement),
    )
  );
}

/** Converts Redis ACL rules. The Go plugin reads only the first statement, as a JSON list with one word in each element. */
function aclRulesOf(creation: Statements): Statements {
  const rules = unpacked(creation).flatMap((rule) => rule.split(/\s+/));
  if (rules.some((rule) => /\{\{(?:user)?name\}\}/.test(rule)))
    throw new Unconvertible(
      'the target does not fill {{name}} in ACL rules, so all users would share those keys',
    );
  if (creation.length === 0 || (creation.length === 1 && sameJson(tryParseJson(creation[0] ?? ''), rules)))
    return creation;
  return rules.length === 0 ? [] : [JSON.stringify(rules)];
}

function credentialFields(credential: Credential): Json {
  return fieldsOf(credential, {
    type: (type) => ({ credential_type: CREDENTIAL_TYPES.indexOf(type) }),
    config: (config) => ({ credential_config: Object.keys(config).length > 0 ? config : null }),
  });
}
