/** Parses the OIDC authorization request in the page's URL, and builds the URL that returns to the application. Pure. */
import { identityOidcAuthorize } from '@holdfast/api/endpoints/identity-oidc-provider';

export type AuthorizationRequest = {
  /** For the authorization endpoint. */
  readonly fields: Readonly<Record<string, string>>;
  readonly namespace: string | undefined;
  /** `none`: no form may show. `login`: an existing session does not count. `invalid`: "none" with another value. */
  readonly prompt: 'none' | 'login' | 'invalid' | undefined;
};

/** How old a login may be when the application wants a new one, in seconds. The server then refuses a pasted older token. */
const NEW_LOGIN_AGE_MAX = '60';

/**
 * Parses the request. An empty parameter counts as absent (RFC 6749, 3.1). `max_age=0` means `prompt=login` (OpenID Connect Core,
 * 3.1.2.1).
 */
export function authorizationRequest(provider: string, search: string): AuthorizationRequest {
  const query = new URLSearchParams(search);
  const fields: Record<string, string> = {};
  for (const name of Object.keys(identityOidcAuthorize.fields)) {
    const value = name === 'name' ? provider : query.get(name);
    if (value) fields[name] = value;
  }
  const prompts = new Set((query.get('prompt') ?? '').toLowerCase().split(' ').filter(Boolean));
  const wantsLogin = prompts.has('login') || fields['max_age'] === '0';
  const namespace = query.get('namespace') || undefined;
  if (prompts.has('none')) {
    if (wantsLogin) fields['max_age'] = '1';
    return { fields, namespace, prompt: prompts.size > 1 ? 'invalid' : 'none' };
  }
  if (!wantsLogin) return { fields, namespace, prompt: undefined };
  const given = fields['max_age'];
  const isStricter = given !== undefined && given !== '0' && !(Number(given) > Number(NEW_LOGIN_AGE_MAX));
  return {
    fields: { ...fields, max_age: isStricter ? given : NEW_LOGIN_AGE_MAX },
    namespace,
    prompt: 'login',
  };
}

/** The redirect URI with `result` and the state. Its own query stays as it is written. */
export function returnUrl(
  { fields }: AuthorizationRequest,
  result: Readonly<Record<string, string>>,
): string {
  const [uri = '', ...fragment] = (fields['redirect_uri'] ?? '').split('#');
  const state = fields['state'];
  const query = new URLSearchParams({ ...result, ...(state !== undefined && { state }) });
  return [`${uri}${uri.includes('?') ? '&' : '?'}${query}`, ...fragment].join('#');
}
