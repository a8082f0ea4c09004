/** A site with an AppRole method, whose logins are cheap and run on request workers too, and a TOTP method. */

import { passcodeOf } from '../../backends/engines/identity/mfa/testing/passcode.ts';
import type { Json } from '../../model/logical/request.ts';
import type { Answer, Site, Sites } from '../sites.ts';

export const TOTP = 'identity/mfa/method/totp';
export const ENFORCEMENT = 'identity/mfa/login-enforcement';

export const requestIdOf = (answer: Answer): string => answer.text('auth.mfa_requirement.mfa_request_id');

export const constraintNames = (answer: Answer): readonly string[] =>
  Object.keys(answer.at('auth.mfa_requirement.mfa_constraints') ?? {});

export const hasToken = (answer: Answer): boolean => /^hv/.test(answer.text('auth.client_token'));

export async function mfaWorld(sites: Sites, a: Site) {
  const addMethod = async (settings: Json = {}) =>
    (await a.write(TOTP, { issuer: 'Acme', qr_size: 0, ...settings })).text('data.method_id');
  await a.write('sys/auth/approle', { type: 'approle' });
  const accessor = (await a.read('sys/auth/approle')).text('data.accessor');
  const method = await addMethod({ method_name: 'phone' });
  const code = (url: string, periods = 0) => passcodeOf(url, sites.env.clock.now() + periods * 30_000);
  const addRole = (name: string) =>
    a.write(`auth/approle/role/${name}`, {
      role_id: name,
      bind_secret_id: false,
      token_bound_cidrs: '127.0.0.0/8',
    });
  const logIn = (name: string, header?: string, site = a, wrapTtlMs?: number) =>
    sites.settle(
      site.send(
        'update',
        'auth/approle/login',
        { role_id: name },
        '',
        wrapTtlMs,
        header ? { 'x-vault-mfa': header } : {},
      ),
    );
  const validate = (mfa_request_id: string, mfa_payload: Json, site = a, wrapTtlMs?: number) =>
    sites.settle(site.send('update', 'sys/mfa/validate', { mfa_request_id, mfa_payload }, '', wrapTtlMs));
  const generate = async (entity_id: string, method_id = method) =>
    (await a.write(`${TOTP}/admin-generate`, { method_id, entity_id })).text('data.url');
  const enforce = (name: string, targets: Json = { auth_method_types: 'approle' }) =>
    a.write(`${ENFORCEMENT}/${name}`, { mfa_method_ids: method, ...targets });
  /** Creates a user with an entity and a secret of `method`. */
  const addUser = async (name: string) => {
    await addRole(name);
    const alias = await a.write('identity/entity-alias', { name, mount_accessor: accessor });
    const entity = alias.text('data.canonical_id');
    return { entity, alias: alias.text('data.id'), url: await generate(entity) };
  };
  return { accessor, method, code, addMethod, addRole, addUser, logIn, validate, generate, enforce };
}
