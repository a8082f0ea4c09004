/** How the last login here went, so that the next one begins there: the method and its place, no name and no secret. */
const KEPT = 'holdfast-login';

export type LastLogin = {
  /** Of the auth method. */
  readonly type: string;
  /** With `auth/` and its slash. */
  readonly mount: string;
};

export function lastLogin(): LastLogin | undefined {
  const [, type, mount] = /^(\S+) (.*)$/.exec(globalThis.localStorage?.getItem(KEPT) ?? '') ?? [];
  return type === undefined || mount === undefined ? undefined : { type, mount };
}

/** Where the server lists no method, a login begins with the token anyway, so that leaves nothing here. */
export function keepLogin({ type, mount }: LastLogin, hasListed: boolean): void {
  if (type === 'token' && !hasListed) globalThis.localStorage?.removeItem(KEPT);
  else globalThis.localStorage?.setItem(KEPT, `${type} ${mount}`);
}
