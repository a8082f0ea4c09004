/** Redis and Valkey. The statements of a role are ACL rules, and passwords travel as hashes. */
import { toHex, utf8 } from '../../../../base/bytes.ts';
import { DatabaseFailure } from '../../../../base/databases.ts';
import type { Dialect, Session } from './dialect.ts';
import { filledRule, unpacked } from './statements.ts';

const READ_ONLY = ['~*', '+@read'];

export const redis: Dialect = {
  kind: 'redis',
  async users({ query }, part = '') {
    const wanted = part.toLowerCase();
    const users = (await query('ACL', ['USERS'])).map(([name]) => ({ name: String(name) }));
    return users.filter(({ name }) => name.toLowerCase().includes(wanted));
  },
  async create(session, statements, { name, password }) {
    // Splitting at spaces is safe, because Redis joins the words of a selector again.
    const rules = unpacked(statements)
      .flatMap((rule) => rule.split(/\s+/))
      .map((rule) => filledRule(rule, name));
    await session.query('ACL', [
      'SETUSER',
      name,
      'on',
      hashed(session, password),
      ...(rules.length > 0 ? rules : READ_ONLY),
    ]);
  },
  async setPassword(session, _statements, { name, password }) {
    // Checks that the user exists, because SETUSER would create it.
    if ((await session.query('ACL', ['GETUSER', name])).length === 0) {
      throw new DatabaseFailure('refused', `user "${name}" does not exist`);
    }
    await session.query('ACL', ['SETUSER', name, 'resetpass', hashed(session, password)]);
  },
  async drop({ query }, _statements, { name }) {
    await query('ACL', ['DELUSER', name]);
  },
  async lock({ query }, { name }) {
    await query('ACL', ['SETUSER', name, 'off']);
  },
};

function hashed({ env }: Session, password: string): string {
  return `#${toHex(env.crypto.sha256(utf8(password)))}`;
}
