/** Refuses a restriction that is sent under the name that it has at another endpoint. */

import type { Endpoint } from '@holdfast/api';
import { isSetIn } from '@holdfast/api/unsupported-fields';
import { typoText } from '../../../base/misspelling.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';

/** Throws Refusal 400 if the unknown parameter `name` stands for a restriction that the request does not set. */
export function refuseMistaken({ backend, path, fields }: Endpoint, name: string, body: Json): void {
  // Terraform sends `cas` here in every write, but always beside `options`.
  if (backend === 'kv-v2' && path.startsWith('data/') && name === 'cas') {
    if (body['cas'] !== null && body['options'] === undefined)
      throw badRequest(typoText(name, 'options.cas'));
    return;
  }
  if (backend === 'token' && path.startsWith('create') && /^(token_)?bound_cidrs$/.test(name)) {
    if (isSetIn({}, body[name]))
      throw badRequest(
        `unknown parameter "${name}": only a token role binds a token to addresses, with "token_bound_cidrs"`,
      );
    return;
  }
  const meant = meantName(backend, path, name);
  if (meant === undefined || !Object.hasOwn(fields, meant)) return;
  if (isSetIn({}, body[name]) && !isSetIn({}, body[meant])) throw badRequest(typoText(name, meant));
}

function meantName(backend: string, path: string, name: string): string | undefined {
  if (backend === 'token' && path.startsWith('create')) {
    // `policy` is the name of the CLI's flag. Without `policies`, the token gets those of its parent.
    if (name === 'policy') return 'policies';
    if (name === 'max_ttl' || name === 'token_max_ttl') return 'explicit_max_ttl';
    return /^token_(policies|ttl|explicit_max_ttl|num_uses|no_default_policy|period)$/.exec(name)?.[1];
  }
  if (backend === 'approle' && ['ttl', 'max_ttl', 'num_uses'].includes(name)) return `token_${name}`;
  if (backend !== 'sys' || !path.endsWith('/tune')) return undefined;
  if (name === 'max_ttl') return 'max_lease_ttl';
  return name === 'ttl' || name === 'default_ttl' ? 'default_lease_ttl' : undefined;
}
