/** The kinds of item that make up the OIDC provider, one tab each. */
import type { Endpoint } from '@holdfast/api';
import { identityOidcKey, identityOidcKeys } from '@holdfast/api/endpoints/identity-oidc';
import {
  identityOidcAssignment,
  identityOidcAssignments,
  identityOidcClient,
  identityOidcClients,
  identityOidcProvider,
  identityOidcProviders,
  identityOidcScope,
  identityOidcScopes,
} from '@holdfast/api/endpoints/identity-oidc-provider';
import { segmentInUrl } from '../../route-paths.ts';

export type Kind = {
  /** As in the API path. */
  readonly one: 'client' | 'provider' | 'scope' | 'assignment' | 'key';
  readonly title: string;
  readonly help: string;
  readonly list: Endpoint;
  readonly item: Endpoint;
  /** Fields that can be set only at creation. */
  readonly fixed?: readonly string[];
  /** The name of the one that cannot be deleted. */
  readonly builtIn?: string;
  /** Text that describes the consequences of a deletion. */
  readonly deletion: string;
};

export const KINDS: readonly Kind[] = [
  {
    one: 'client',
    title: 'Clients',
    help: 'A client is an application whose users log in here.',
    list: identityOidcClients,
    item: identityOidcClient,
    fixed: ['client_type', 'key'],
    deletion: 'Nobody can log in to the application. A new client gets another ID and secret.',
  },
  {
    one: 'provider',
    title: 'Providers',
    help: 'A provider is an issuer URL, with the clients and scopes that it allows.',
    list: identityOidcProviders,
    item: identityOidcProvider,
    builtIn: 'default',
    deletion: 'Applications that use its issuer URL can no longer log users in.',
  },
  {
    one: 'scope',
    title: 'Scopes',
    help: 'A scope adds claims, such as groups or an email address, to ID tokens.',
    list: identityOidcScopes,
    item: identityOidcScope,
    deletion: 'Remove it from all providers first.',
  },
  {
    one: 'assignment',
    title: 'Assignments',
    help: 'An assignment names the entities and groups that may log in to a client.',
    list: identityOidcAssignments,
    item: identityOidcAssignment,
    builtIn: 'allow_all',
    deletion: 'Remove it from all clients first.',
  },
  {
    one: 'key',
    title: 'Keys',
    help: 'A key signs the ID tokens of clients, and identity tokens.',
    list: identityOidcKeys,
    item: identityOidcKey,
    builtIn: 'default',
    deletion: 'Delete the clients and roles that use it first.',
  },
];

/** Returns the kind of item that a tab lists. The default tab is that of the clients. */
export function kindAt(tab: string): Kind | undefined {
  return KINDS.find(({ one }) => `${one}s` === (tab || 'clients'));
}

export function listRoute({ one }: Kind): string {
  return one === 'client' ? '/oidc' : `/oidc/${one}s`;
}

export function createRoute({ one }: Kind): string {
  return `/oidc/${one}s/create`;
}

export function itemRoute({ one }: Kind, name: string): string {
  return `/oidc/${one}s/show/${segmentInUrl(name)}`;
}

export function crumbsOf(kind: Kind) {
  return [{ to: listRoute(kind), label: `OIDC ${kind.one}s` }];
}

/** Returns the API path of an item or, without `name`, the prefix of all items of the kind. */
export function pathOf({ one }: Kind, name = ''): string {
  return `identity/oidc/${one}/${name}`;
}
