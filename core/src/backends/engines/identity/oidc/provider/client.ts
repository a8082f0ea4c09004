/** identity/oidc/client. */

import type { Endpoint, Fields } from '@holdfast/api';
import { identityOidcClient, identityOidcClients } from '@holdfast/api/endpoints/identity-oidc-provider';
import { isNavigable } from '@holdfast/api/redirect-uri';
import { base62 } from '../../../../../base/ids.ts';
import { badRequest } from '../../../../../base/refusal.ts';
import { type Context, type Handler, type Route, route } from '../../../../../model/logical/context.ts';
import { checkDuration } from '../../../../../model/logical/duration.ts';
import { withExternalCall } from '../../../../../model/logical/external-call.ts';
import { shownFields, withGiven } from '../../../../../model/logical/field-table.ts';
import { type Json, NO_CONTENT } from '../../../../../model/logical/request.ts';
import { seconds } from '../../../../accounts/schedule.ts';
import { noteClusterAddress } from '../config.ts';
import { ensurePairs, generatePairs, getNamedKey, lackingPairs, type NamedKey } from '../named-key.ts';
import {
  assignments,
  CLIENT_FIELDS,
  type Client,
  checkReferences,
  clients,
  isName,
  replaceClient,
} from './entries.ts';

/** Vault's formats, whose prefix secret scanners recognize. */
const ID_LENGTH = 32;
const SECRET_PREFIX = 'hvo_secret_';
const SECRET_LENGTH = 64;

export const clientRoutes: readonly Route[] = [
  route(identityOidcClients, {
    list: async ({ tx, env }) => {
      const rows = (await clients.all(tx, env)).map(([name, client]) => [name, shown(client)] as const);
      return { data: { keys: rows.map(([name]) => name), key_info: Object.fromEntries(rows) } };
    },
  }),
  route(
    identityOidcClient,
    {
      read: async ({ tx, fields }) => {
        const client = await clients.get(tx, fields.name);
        if (client === undefined) return {};
        return {
          data: { ...shown(client), ...(client.secret !== undefined && { client_secret: client.secret }) },
        };
      },
      update: storingClient(changedClient),
      delete: async ({ tx, fields }) => {
        await replaceClient(tx, fields.name, undefined);
        return NO_CONTENT;
      },
    },
    async ({ tx, fields }) => (await clients.get(tx, fields.name)) !== undefined,
  ),
];

/**
 * Builds a handler that validates and stores the client that `clientOf` derives from a request. The key `default` gets its pairs
 * on first use.
 */
export function storingClient<E extends Endpoint>(
  clientOf: (call: Context<E>) => Promise<readonly [name: string, client: Client]>,
): Handler<E> {
  return withExternalCall({
    prepare: async (call: Context<E>) => lackingPairs(await checkedKey(call, (await clientOf(call))[1])),
    call: generatePairs,
    handle: async (call, generated) => {
      const { tx, env } = call;
      const [name, client] = await clientOf(call);
      ensurePairs(tx, client.key, await checkedKey(call, client), generated, env.clock.now());
      await replaceClient(tx, name, client);
      await noteClusterAddress(tx, call);
      const useless = client.redirectUris.find((uri) => !isNavigable(uri));
      if (useless === undefined) return NO_CONTENT;
      return {
        status: 200,
        warnings: [
          `The Web UI will not redirect to "${useless}": it is not the absolute URI of an application.`,
        ],
      };
    },
  });
}

/** Whether a request describes a public client. Refusal 400 for an unknown type, and for any flow but the one that exists. */
export function isPublicClient(fields: Fields<typeof identityOidcClient>): boolean {
  const { client_type: type } = fields;
  if (fields.authorization_code === false || fields.client_credentials === true)
    throw badRequest('Holdfast supports only authorization_code=true and client_credentials=false');
  if (type !== 'public' && type !== 'confidential') throw badRequest(`invalid client_type "${type}"`);
  return type === 'public';
}

async function changedClient({ tx, env, fields, given }: Context<typeof identityOidcClient>) {
  const before = await clients.get(tx, fields.name);
  const isPublic = isPublicClient(fields);
  if (before !== undefined && given.has('key') && fields.key !== before.key)
    throw badRequest('key modification is not allowed');
  if (before !== undefined && given.has('client_type') && isPublic !== (before.secret === undefined))
    throw badRequest('client_type modification is not allowed');
  const client: Client = {
    ...(before ?? {
      id: base62(env.entropy, ID_LENGTH),
      key: fields.key,
      ...(!isPublic && { secret: SECRET_PREFIX + base62(env.entropy, SECRET_LENGTH) }),
    }),
    ...withGiven(CLIENT_FIELDS, before, { fields, given }),
  };
  return [fields.name, client] as const;
}

/** Validates a client's TTLs and assignments, and returns its signing key. Throws Refusal 400 if the client may not be stored. */
async function checkedKey(call: Pick<Context, 'tx' | 'env'>, client: Client): Promise<NamedKey> {
  checkDuration('id_token_ttl', client.idTokenTtlMs);
  checkDuration('access_token_ttl', client.accessTokenTtlMs);
  await checkReferences(call, 'assignment', assignments, client.assignments);
  const key = isName(client.key) ? await getNamedKey(call.tx, client.key) : undefined;
  if (key === undefined) throw badRequest(`key "${client.key}" does not exist`);
  if (client.idTokenTtlMs > key.verificationTtlMs) {
    throw badRequest(
      "a client's id_token_ttl cannot be greater than the verification_ttl of the key it references",
    );
  }
  return key;
}

function shown(client: Client): Json {
  return {
    ...shownFields(CLIENT_FIELDS, client, seconds),
    client_id: client.id,
    client_type: client.secret === undefined ? 'public' : 'confidential',
  };
}
