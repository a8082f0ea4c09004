/** Chooses the login methods to offer, from what the server lists without a token. Pure. */
import type { Json } from '../../api/call.ts';
import { authName, knownTypes, mountType } from '../../mount-types.ts';
import type { LastLogin } from '../../session/last-login.ts';

export type LoginMethod = {
  /** The method's key in the page URL. */
  readonly key: string;
  readonly label: string;
  /** `token`, or the type of an auth method. */
  readonly type: string;
  /** The mount path, with `auth/` and a trailing slash. Undefined if the user has to enter it. */
  readonly mount: string | undefined;
};

const TOKEN: LoginMethod = { key: 'token', label: 'Token', type: 'token', mount: undefined };

/**
 * Returns the login methods: those that the server lists, then the token, then every type at a path that the visitor knows.
 *
 * @param listing `data` of sys/internal/ui/mounts, or undefined while there is none.
 */
export function loginMethods(listing: Json | undefined): readonly LoginMethod[] {
  const auth = listing?.['auth'];
  const mounts = typeof auth === 'object' && auth !== null ? Object.entries(auth) : [];
  const listed = mounts.flatMap(([path, facts]: [string, unknown]): readonly LoginMethod[] => {
    const type = typeOf(facts);
    const name = mountType(authName(type)).login;
    if (name === undefined) return [];
    const label = path === `${type}/` ? name : `${name} (${path.replace(/\/$/, '')})`;
    return [{ key: path, label, type, mount: `auth/${path}` }];
  });
  const named = knownTypes('auth').map((type): LoginMethod => {
    const name = mountType(authName(type)).login ?? type;
    const isListed = listed.some((method) => method.type === type);
    return isListed
      ? { key: `other ${type}`, label: `${name}, at another path`, type, mount: undefined }
      : { key: type, label: name, type, mount: undefined };
  });
  return [...listed, TOKEN, ...named];
}

/**
 * Returns the method to show: the one that `key` names, else that of the last login, else the first. A type that was chosen
 * before the server's list arrived maps to the first listed mount of that type, so that typed input is kept.
 */
export function chosenMethod(
  methods: readonly LoginMethod[],
  key: string | null,
  last?: LastLogin,
): LoginMethod {
  if (key === null) return last === undefined ? (methods[0] ?? TOKEN) : methodOf(methods, last);
  // Vault's links name a mount or a type, with or without a slash.
  const name = key.replace(/\/$/, '');
  return (
    methods.find((method) => method.key === key) ??
    methods.find((method) => method.key === `${name}/`) ??
    methods.find((method) => method.type === name) ??
    TOKEN
  );
}

/** Returns the method of the last login: the same mount if it is listed, else its type with a typed path, else the token. */
function methodOf(methods: readonly LoginMethod[], { type, mount }: LastLogin): LoginMethod {
  const ofType = methods.filter((method) => method.type === type);
  return (
    ofType.find((method) => method.mount === mount) ??
    ofType.find((method) => method.mount === undefined) ??
    TOKEN
  );
}

function typeOf(mount: unknown): string {
  return typeof mount === 'object' && mount !== null && 'type' in mount ? String(mount.type) : '';
}
