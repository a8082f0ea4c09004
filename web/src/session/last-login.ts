/** Stores the last login's method and mount, so that the next login starts there. No name or secret is stored. */
const STORAGE_KEY = 'holdfast-login';

export type LastLogin = {
  /** The type of the auth method. */
  readonly type: string;
  /** The mount path, with `auth/` and a trailing slash. */
  readonly mount: string;
};

export function lastLogin(): LastLogin | undefined {
  const [, type, mount] = /^(\S+) (.*)$/.exec(globalThis.localStorage?.getItem(STORAGE_KEY) ?? '') ?? [];
  return type === undefined || mount === undefined ? undefined : { type, mount };
}

/** Saves the login. If the server lists no method, a token login is the default anyway, and is not saved. */
export function saveLastLogin({ type, mount }: LastLogin, hasListed: boolean): void {
  if (type === 'token' && !hasListed) globalThis.localStorage?.removeItem(STORAGE_KEY);
  else globalThis.localStorage?.setItem(STORAGE_KEY, `${type} ${mount}`);
}
