/** Derives what can be done with a mount from its type's endpoint declarations: lists of items, settings, a login. Pure. */
import type { Endpoint } from '@holdfast/api';
import { fieldLabel } from './forms/labels.ts';

/** One kind of named item in a mount, such as users, roles or certificates. */
export type DeclaredList = {
  /** Its path, such as `role`. */
  readonly path: string;
  readonly list: Endpoint;
  /** The endpoint that reads, writes and deletes one item. */
  readonly item: Endpoint;
  /** The field of `item` that names it. */
  readonly key: string;
};

export type Declared = {
  readonly lists: readonly DeclaredList[];
  /** The configuration of an auth method. */
  readonly config: Endpoint | undefined;
  /** All endpoints that hold settings of the whole mount, including `config`. */
  readonly settings: readonly Endpoint[];
  readonly login: Endpoint | undefined;
  /** Finds an endpoint by its path. */
  readonly at: (path: string) => Endpoint | undefined;
};

/** Derives the lists, settings and login of a mount type from `module`, the imported module of its endpoint declarations. */
export function declaredBy(module: object): Declared {
  const endpoints = Object.values(module).filter(isEndpoint);
  const at = (path: string): Endpoint | undefined => endpoints.find((endpoint) => endpoint.path === path);
  const lists = endpoints.flatMap((list) => {
    if (list.operations.list === undefined || list.path.includes('{')) return [];
    const item = endpoints.find(
      ({ path }) =>
        /^[^{]*\{[\w.]+\}$/.test(path) && [list.path, list.path.replace(/s$/, '')].includes(folderOf(path)),
    );
    const key = /\{(\w+)\.*\}$/.exec(item?.path ?? '')?.[1];
    return item === undefined || key === undefined ? [] : [{ path: list.path, list, item, key }];
  });
  return {
    lists,
    config: at('config') ?? at('config/client'),
    settings: endpoints.filter(
      ({ path, operations }) =>
        /^config(?:\/[^{]+)?$/.test(path) && operations.read !== undefined && operations.update !== undefined,
    ),
    login: at('login') ?? endpoints.find(({ path }) => /^login\/\{[\w.]+\}$/.test(path)),
    at,
  };
}

/** Returns the part of an endpoint's path before its parameter: `role` for `role/{name}`. */
export function folderOf(path: string): string {
  return path.replace(/\/\{.*/, '');
}

function isEndpoint(value: unknown): value is Endpoint {
  return typeof value === 'object' && value !== null && 'backend' in value && 'operations' in value;
}

/** Returns the title of an endpoint's settings card. */
export function settingsTitle({ path }: Endpoint): string {
  return path === 'config' ? 'Configuration' : fieldLabel(path.replace(/^config\//, '').replace(/\W/g, '_'));
}

type Noun = {
  readonly one: string;
  readonly many: string;
  /** The item only adds policies to a login, which also works without it. */
  readonly isMapping?: true;
  /** The effect of deleting one, if it is not simply that its logins stop working. */
  readonly deletion?: string;
};

const NOUNS: Readonly<Record<string, Noun>> = {
  users: { one: 'user', many: 'Users' },
  groups: { one: 'group', many: 'Groups', isMapping: true },
  role: { one: 'role', many: 'Roles' },
  certs: { one: 'role', many: 'Roles' },
  crls: { one: 'revocation list', many: 'Revocation lists' },
  'map/teams': { one: 'team mapping', many: 'Team mappings', isMapping: true },
  'map/users': { one: 'user mapping', many: 'User mappings', isMapping: true },
  'identity-accesslist': {
    one: 'instance',
    many: 'Instances',
    deletion: 'The next login of this instance sets a new nonce. Its tokens cannot be renewed until then.',
  },
  'roletag-denylist': {
    one: 'denied tag',
    many: 'Denied tags',
    deletion: 'Instances can log in with this tag again.',
  },
  'config/sts': {
    one: 'account',
    many: 'Accounts',
    deletion: 'Logins that need a lookup in this account stop working.',
  },
  'config/certificates': { one: 'certificate', many: 'Certificates' },
  keys: { one: 'key', many: 'Keys' },
};

/** Returns the noun for the items of a list. */
export function nounOf(path: string): Noun {
  return NOUNS[path] ?? { one: `entry of ${path}`, many: path };
}
