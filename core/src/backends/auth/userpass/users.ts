/** auth/<mount>/users and auth/<mount>/users/{username}. */

import {
  userpassPassword,
  userpassPolicies,
  userpassUser,
  userpassUsers,
} from '@holdfast/api/endpoints/userpass';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { entryRoute } from '../entry-route.ts';
import { oldNamesAfter, shownTokenSettings } from '../old-token-fields.ts';
import { NO_PARAMETERS, withTokenFields } from '../token-parameters.ts';
import {
  checkNewName,
  type GivenPassword,
  getUser,
  givenPassword,
  hashOf,
  passwordSetResponse,
  putUser,
  USERS,
  type User,
  userName,
} from './user.ts';

type Call = Context<typeof userpassUser>;

export const usersRoute = route(userpassUsers, { list: lowerCaseNamesIn(USERS) });

export const userRoute = entryRoute(userpassUser, {
  keyOf: ({ username }) => USERS + userName(username),
  shown: ({ token, legacy }: User) => shownTokenSettings({ token, oldNames: legacy }),
  update: withExternalCall({ prepare: prepareWrite, call: hashOf, handle: update }),
});

async function prepareWrite({ fields }: Call): Promise<GivenPassword | undefined> {
  userName(fields.username);
  return givenPassword(fields);
}

async function update({ view, fields, env }: Call, hash: string | undefined): Promise<Response> {
  const name = userName(fields.username);
  const before = await getUser(view, name);
  if (before === undefined) checkNewName(name);
  const passwordHash = hash ?? before?.passwordHash;
  if (passwordHash === undefined) throw badRequest('missing password');
  const token = withTokenFields(before?.token ?? NO_PARAMETERS, {
    ...fields,
    token_policies: fields.token_policies ?? fields.policies,
    token_ttl: fields.token_ttl ?? fields.ttl,
    token_max_ttl: fields.token_max_ttl ?? fields.max_ttl,
    token_bound_cidrs: fields.token_bound_cidrs ?? fields.bound_cidrs,
  });
  const passwordTime = hash === undefined ? before?.passwordTime : env.clock.now();
  putUser(view, name, {
    passwordHash,
    passwordTime,
    token,
    legacy: oldNamesAfter(before?.legacy ?? [], fields),
  });
  return passwordSetResponse(fields.password);
}

async function userOf(view: ReadTx, username: string): Promise<User> {
  const user = await getUser(view, userName(username));
  if (user === undefined) throw badRequest('username does not exist');
  return user;
}

/** auth/<mount>/users/{username}/password. */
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

/** auth/<mount>/users/{username}/policies. */
export const policiesRoute = route(userpassPolicies, {
  update: async ({ view, fields }) => {
    const name = userName(fields.username);
    const user = await userOf(view, name);
    const policies = fields.token_policies ?? fields.policies ?? user.token.policies;
    const others = user.legacy.filter((field) => field !== 'policies');
    const old =
      fields.policies !== undefined ||
      (fields.token_policies === undefined && user.legacy.includes('policies'));
    const legacy = old ? (['policies', ...others] as const) : others;
    putUser(view, name, { ...user, token: { ...user.token, policies }, legacy });
    return NO_CONTENT;
  },
});
