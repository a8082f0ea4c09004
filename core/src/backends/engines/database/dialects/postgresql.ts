/** PostgreSQL. The statements of one operation are sent as one query, which the server runs as one transaction. */
import { concat, toBase64, utf8, xor } from '../../../../base/bytes.ts';
import { failedAs } from '../../../../base/databases.ts';
import type { Env } from '../../../../base/env.ts';
import { paceOf } from '../../../../base/pace.ts';
import type { Dialect, Login, Session } from './dialect.ts';
import { filled, type Values } from './statements.ts';

/** The cast truncates a long name as the server did when it created the role. */
const USERS = `SELECT rolname, extract(epoch FROM rolvaliduntil) FROM pg_roles WHERE strpos(lower(rolname), lower($1::text::name)) > 0`;

/** An unquoted name was folded to lower case. */
const ROLE = `SELECT oid, quote_ident(rolname) FROM pg_roles
WHERE rolname IN ($1::text::name, $2::text::name) ORDER BY rolname = $1::text::name DESC LIMIT 1`;

/** Everything in this database that keeps a role from being dropped. */
const DEPENDENTS = `SELECT DISTINCT d.deptype, o.type, o.identity FROM pg_shdepend d, pg_identify_object(d.classid, d.objid, 0) o
WHERE d.refclassid = 'pg_authid'::regclass AND d.refobjid = $1
AND d.dbid IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))`;

/** The keyword that REVOKE uses for each type of object. */
const GRANTED_ON: Readonly<Record<string, string>> = {
  table: 'TABLE',
  view: 'TABLE',
  'materialized view': 'TABLE',
  'foreign table': 'TABLE',
  sequence: 'SEQUENCE',
  schema: 'SCHEMA',
  database: 'DATABASE',
  function: 'ROUTINE',
  procedure: 'ROUTINE',
  aggregate: 'ROUTINE',
  type: 'TYPE',
};

/** Another session changed the privileges of the same object. */
const COLLISION = /tuple concurrently|SQLSTATE 40/;
const ATTEMPTS_MAX = 5;

/** PostgreSQL's default. */
const ITERATIONS = 4096;

/** A password in the form that PostgreSQL stores (RFC 5802, RFC 5803), so that its statement log never sees the password. */
async function scramVerifier(env: Env, password: string): Promise<string> {
  const { crypto, entropy } = env;
  const pace = paceOf(env);
  const salt = entropy.bytes(16);
  const key = crypto.macKey(utf8(password.normalize('NFKC')));
  let block = key.mac(concat(salt, Uint8Array.of(0, 0, 0, 1)));
  let salted = block;
  for (let round = 1; round < ITERATIONS; round++) {
    block = key.mac(block);
    salted = xor(salted, block);
    if (round % 128 === 0) await pace();
  }
  const keyFor = (side: string) => crypto.macKey(salted).mac(utf8(`${side} Key`));
  const keys = [crypto.sha256(keyFor('Client')), keyFor('Server')];
  return `SCRAM-SHA-256$${ITERATIONS}:${toBase64(salt)}$${keys.map(toBase64).join(':')}`;
}

export const postgresql: Dialect = {
  kind: 'postgresql',
  async users({ query }, part = '') {
    return (await query(USERS, [part])).map(([name, seconds]) => ({
      name: String(name),
      ...(seconds !== null && { validUntil: Number(seconds) * 1000 }),
    }));
  },
  create: async (session, statements, user, expiration) =>
    run(session, filled('postgresql', statements, { ...(await statementValues(session, user)), expiration })),
  setPassword: async (session, statements, user) =>
    run(
      session,
      filled('postgresql', statements, await statementValues(session, user), [
        `ALTER ROLE "{{name}}" PASSWORD '{{password}}'`,
      ]),
    ),
  renew: (session, statements, name, expiration) =>
    run(
      session,
      filled('postgresql', statements, { name, expiration }, [
        `ALTER ROLE "{{name}}" VALID UNTIL '{{expiration}}'`,
      ]),
    ),
  async drop(session, statements, { name, isUnique }) {
    const own = filled('postgresql', statements, { name });
    if (own.length > 0) return run(session, own);
    const role = await findRole(session, name, isUnique);
    if (role !== undefined)
      await run(session, [...(await revocations(session, role)), `DROP ROLE IF EXISTS ${role.quoted}`]);
  },
  async lock(session, { name, isUnique }) {
    const role = await findRole(session, name, isUnique);
    if (role !== undefined) await run(session, [`ALTER ROLE ${role.quoted} NOLOGIN`]);
  },
};

type Role = { readonly oid: string; readonly quoted: string };

async function findRole({ query }: Session, name: string, isUnique: boolean): Promise<Role | undefined> {
  const [row] = await query(ROLE, [name, isUnique ? name.toLowerCase() : name]);
  return row && { oid: String(row[0]), quoted: String(row[1]) };
}

/** Returns statements that revoke privileges, and never drop data: dropping a role that owns a table fails. */
async function revocations({ query }: Session, { oid, quoted }: Role): Promise<readonly string[]> {
  const dependents = await query(DEPENDENTS, [oid]);
  const revokes = dependents.flatMap(([relation, type, identity]) => {
    const word = GRANTED_ON[String(type)];
    return relation === 'a' && word !== undefined
      ? [`REVOKE ALL ON ${word} ${identity} FROM ${quoted} CASCADE`]
      : [];
  });
  const owns = dependents.some(([relation]) => relation === 'o');
  // DROP OWNED covers the rare kinds too, such as default privileges, but needs the rights of the role itself.
  return owns || revokes.length === dependents.length
    ? revokes
    : [
        `GRANT ${quoted} TO CURRENT_USER`,
        `REASSIGN OWNED BY ${quoted} TO CURRENT_USER`,
        `DROP OWNED BY ${quoted}`,
      ];
}

async function statementValues({ env, hashesPasswords }: Session, user: Login): Promise<Values> {
  return hashesPasswords ? { ...user, password: await scramVerifier(env, user.password) } : user;
}

async function run({ query }: Session, statements: readonly string[]): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      // The newline ends a trailing comment.
      await query(statements.join('\n;\n'));
      return;
    } catch (failure) {
      if (!failedAs(failure, 'refused')) throw failure;
      // The statements may have begun a transaction of their own.
      await query('ROLLBACK');
      if (attempt === ATTEMPTS_MAX || !COLLISION.test(failure.message)) throw failure;
    }
  }
}
