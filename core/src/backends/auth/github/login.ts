/** auth/<mount>/login. */

import { githubLogin } from '@holdfast/api/endpoints/github';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { putConfig } from './config.ts';
import { configFor, type Membership, membershipOf, rightsOf } from './membership.ts';
import type { Credential } from './renewal.ts';

type Call = Context<typeof githubLogin>;

/** A token must be a valid header value. GitHub's have up to 255 characters. */
const TOKEN = /^[\x21-\x7e]{1,4096}$/;

export const loginRoute = route(githubLogin, {
  update: withExternalCall({
    prepare: async (call: Call) => ({
      config: await configFor(call.view, call.request),
      token: tokenOf(call),
    }),
    call: ({ config, token }, external) => membershipOf(external, config, token),
    handle,
  }),
});

function tokenOf({ fields: { token = '' } }: Call): string {
  if (token === '') throw badRequest('missing token');
  if (!TOKEN.test(token)) throw badRequest('token is not a GitHub access token');
  return token;
}

async function handle(call: Call, membership: Membership): Promise<Response> {
  const { username, organization, organizationId, baseUrl, teams } = membership;
  const { config, policies } = await rightsOf(call.view, call.request, membership);
  if (config.organizationId === 0) putConfig(call.view, { ...config, organizationId });
  const renamed = `the organization name has changed to "${organization}". It is recommended to verify and update the organization name in the config: organization_id=${organizationId}`;
  return {
    grant: {
      ...config.token,
      policies,
      displayName: username,
      metadata: { username, org: organization },
      renewable: true,
      alias: { name: username },
      groupAliases: teams,
      internal: { token: tokenOf(call), baseUrl } satisfies Credential,
    },
    warnings: organization.toLowerCase() === config.organization.toLowerCase() ? [] : [renamed],
  };
}
