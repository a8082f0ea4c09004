/**
 * sys/import/oidc-client: imports a client of the OIDC provider from another server, so that its application keeps its client ID
 * and secret.
 */
import { sysImportOidcClient } from '@holdfast/api/endpoints/sys-import';
import { isPublicClient, storingClient } from '../../../backends/engines/identity/oidc/provider/client.ts';
import { asSet, type Client, isName } from '../../../backends/engines/identity/oidc/provider/entries.ts';
import { badRequest } from '../../../base/refusal.ts';
import { route } from '../../../model/logical/context.ts';

export const oidcClientRoute = route(sysImportOidcClient, {
  update: storingClient<typeof sysImportOidcClient>(async ({ fields }) => {
    const { name, client_id: id, client_secret: secret } = fields;
    if (!isName(name) || !isName(id))
      throw badRequest('name and client_id have letters, digits and "_", and inside also "." and "-"');
    if (isPublicClient(fields) === Boolean(secret))
      throw badRequest('a confidential client needs a client_secret, and a public one cannot have one');
    const client: Client = {
      id,
      key: fields.key,
      ...(secret && { secret }),
      redirectUris: asSet(fields.redirect_uris ?? []),
      assignments: asSet(fields.assignments ?? []),
      idTokenTtlMs: fields.id_token_ttl,
      accessTokenTtlMs: fields.access_token_ttl,
    };
    return [name, client];
  }),
});
