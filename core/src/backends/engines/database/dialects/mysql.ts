/** MySQL and MariaDB. An account is a name and a host, and each statement about one commits by itself. */
import { failedAs } from '../../../../base/databases.ts';
import type { Dialect, OwnUser, Session } from './dialect.ts';
import { filled, unpacked } from './statements.ts';

const ANY_HOST = '%';
const ACCOUNT = /\{\{(?:user)?name\}\}['"`]?\s*@['"`]?([\w.%:/-]+)/g;

export const mysql: Dialect = {
  kind: 'mysql',
  async users({ query }, part = '') {
    const rows = await query('SELECT DISTINCT User FROM mysql.user WHERE INSTR(LOWER(User), LOWER(?)) > 0', [
      part,
    ]);
    return rows.map(([name]) => ({ name: String(name) }));
  },
  create: (session, statements, user, expiration) =>
    run(session, filled('mysql', statements, { ...user, expiration })),
  async setPassword(session, statements, user) {
    const own = filled('mysql', statements, user);
    if (own.length > 0) return run(session, own);
    const hosts = await hostsOf(session, user.name);
    const [only = ANY_HOST] = hosts.length === 1 ? hosts : [];
    await session.query('ALTER USER ?@? IDENTIFIED BY ?', [user.name, only, user.password]);
  },
  hostsIn(creation) {
    const accounts = unpacked(creation).join('\n').matchAll(ACCOUNT);
    return [...new Set(Array.from(accounts, ([, host = ANY_HOST]) => host))];
  },
  async drop(session, statements, user) {
    const own = filled('mysql', statements, { name: user.name });
    await (own.length > 0 ? run(session, own) : onEachHost(session, 'DROP USER IF EXISTS ?@?', user));
  },
  lock: (session, user) => onEachHost(session, 'ALTER USER ?@? ACCOUNT LOCK', user),
};

async function onEachHost(
  session: Session,
  statement: string,
  { name, isUnique, hosts = [] }: OwnUser,
): Promise<void> {
  const named = hosts.length > 0 ? hosts : [ANY_HOST];
  for (const host of isUnique ? await hostsOf(session, name, [...new Set([...named, ANY_HOST])]) : named)
    await session.query(statement, [name, host]);
}

/** Returns the hosts of the accounts called `name`, or `assumed` if the root user may not read them. */
async function hostsOf({ query }: Session, name: string, assumed = [ANY_HOST]): Promise<readonly string[]> {
  try {
    return (await query('SELECT Host FROM mysql.user WHERE User = ?', [name])).map(([host]) => String(host));
  } catch (failure) {
    if (failedAs(failure, 'refused')) return assumed;
    throw failure;
  }
}

async function run({ query }: Session, statements: readonly string[]): Promise<void> {
  for (const statement of statements) await query(statement);
}
