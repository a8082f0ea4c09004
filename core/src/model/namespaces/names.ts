/** Rules for the name of a namespace. It has to be the same text in a header, in a URL and in a policy. */
import { badRequest } from '../../base/refusal.ts';

const NAME = /^[\w.,:=@~!$&'()-]{1,128}$/;

/** Vault's reserved names, and the path segment of the lock and unlock endpoints. */
const RESERVED: ReadonlySet<string> = new Set([
  ...['root', 'sys', 'audit', 'auth', 'cubbyhole', 'identity'],
  ...['api-lock', '.', '..'],
]);

export function isNamespaceName(name: string): boolean {
  return NAME.test(name) && !RESERVED.has(name);
}

/** Refusal 400 that says what is wrong with `name`. */
export function checkNamespaceName(name: string): void {
  if (isNamespaceName(name)) return;
  if (name === '') throw badRequest('namespace path must be specified');
  if (RESERVED.has(name))
    throw badRequest(`${JSON.stringify(`${name}/`)} is a reserved path and cannot be used as a namespace`);
  if (name.includes('/'))
    throw badRequest('namespace path must not contain "/": send the request to the parent namespace');
  throw badRequest(
    "a namespace name has at most 128 characters: ASCII letters, digits and _-.,:=@~!$&'() but no spaces",
  );
}
