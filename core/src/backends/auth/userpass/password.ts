/** auth/<mount>/users/{username}/password. */
import { userpassPassword } from '@holdfast/api/endpoints/userpass';
import { badRequest } from '../../../base/refusal.ts';
import { route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { getUser, givenPassword, hashOf, passwordSetResponse, putUser, type User, userName } from './user.ts';

async function userOf(view: ReadTx, username: string): Promise<User> {
  const user = await getUser(view, userName(username));
  if (user === undefined) throw badRequest('username does not exist');
  return user;
}

export const passwordRoute = route(userpassPassword, {
  update: withExternalCall({
    async prepare({ view, fields }) {
      const given = givenPassword(fields);
      if (given === undefined) throw badRequest('missing password');
      await userOf(view, fields.username);
      return given;
    },
    call: hashOf,
    async handle({ view, fields, env }, passwordHash) {
      const user = await userOf(view, fields.username);
      putUser(view, userName(fields.username), {
        ...user,
        ...(passwordHash && { passwordHash, passwordTime: env.clock.now() }),
      });
      return passwordSetResponse(fields.password);
    },
  }),
});
