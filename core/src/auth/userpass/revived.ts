/** Users that a former primary deleted, and passwords that it replaced. */
import { text } from '../../base/bytes.ts';
import { deletedRows, type FindRevived } from '../../logical/lost-writes.ts';
import { getUser, putUser, USERS, type User } from './user.ts';

export const userpassRevived: FindRevived = async (at, key, lost) => {
  if (lost === undefined) return deletedRows('user', USERS)(at, key, lost);
  if (!key.startsWith(USERS) || !at.untouched) return undefined;
  const name = key.slice(USERS.length);
  const user = await getUser(at.view, name);
  const { passwordHash }: User = JSON.parse(text(lost));
  if (user === undefined || user.passwordHash === passwordHash) return undefined;
  return { kind: 'password', name, revoke: () => putUser(at.view, name, { ...user, passwordHash }) };
};
