/** Tokens that a test creates through the API. */
import type { Json } from '../model/logical/request.ts';
import type { Site } from './sites.ts';

/** A `Site`, or a `Team`, which ignores `parent`. */
type Client = Pick<Site, 'write'>;

export async function tokenOf(client: Client, body: Json = {}, parent?: string): Promise<string> {
  return (await client.write('auth/token/create', body, parent)).text('auth.client_token');
}

/** Writes the policy `name`, and returns a token that has it. `namespace` ends with a slash. */
export async function tokenWith(
  client: Client,
  name: string,
  policy: string,
  body: Json = {},
  namespace = '',
) {
  await client.write(`${namespace}sys/policies/acl/${name}`, { policy });
  const made = await client.write(`${namespace}auth/token/create`, { policies: [name], ...body });
  return made.text('auth.client_token');
}

/** Logs in at `auth/approle`, with a new role that needs no secret ID. */
export async function logInWith(site: Site, token_policies: string) {
  const role = { role_id: 'app', bind_secret_id: false, token_bound_cidrs: '0.0.0.0/0', token_policies };
  await site.write('auth/approle/role/app', role);
  const login = await site.write('auth/approle/login', { role_id: 'app' });
  return { token: login.text('auth.client_token'), entity: login.text('auth.entity_id') };
}
