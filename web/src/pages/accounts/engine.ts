/**
 * Describes, for the shared pages, a secrets engine that manages accounts in another system: database, LDAP or AWS. Each tab of
 * the engine lists one kind of entry, such as its roles or connections. Pure.
 */
import type { Endpoint } from '@holdfast/api';
import type { ReactNode } from 'react';
import type { Json } from '../../api/call.ts';
import type { CheckedFormProps } from '../../forms/checked-form.tsx';
import { segmentInUrl } from '../../route-paths.ts';
import { type Collection, collectionsOf } from '../secrets/collections.ts';

/** One kind of entry, such as roles, with its tab and endpoints. `one` and `many` are its singular and plural names. */
export type Kind<Tab extends string = string> = {
  readonly tab: Tab;
  readonly one: string;
  readonly many: string;
  readonly list: Endpoint;
  readonly item: Endpoint;
  readonly purpose: string;
  readonly afterDeletion: string;
};

export type Engine<K extends Kind = Kind> = {
  readonly type: string;
  readonly purpose: string;
  readonly route: (mount: string, tab: string) => string;
  readonly kinds: readonly [K, ...K[]];
  /** Further tabs, shown after those of `kinds`. `reads` is the path below the mount that the token must be able to read. */
  readonly moreTabs?: readonly (Pick<Kind, 'tab' | 'many'> & { readonly reads: string })[];
};

export type Entry = { readonly mount: string; readonly name: string };

/** The props of an entry's form. `data` holds the stored settings, or the initial values of a new entry. */
export type EntryFormProps<K extends Kind> = Entry &
  CheckedFormProps & { readonly kind: K; readonly data: Json };
export type EntryForm<K extends Kind> = (props: EntryFormProps<K>) => ReactNode;

/** Returns the kind of entry that a tab lists, or the engine's first kind for an unknown tab. */
export function kindOf<K extends Kind>({ kinds }: Engine<K>, tab: string): K {
  return kinds.find((kind) => kind.tab === tab) ?? kinds[0];
}

/** Returns the route of an entry's page. */
export function showRoute({ route }: Engine, { mount, name }: Entry, { tab }: Kind): string {
  return `${route(mount, tab)}/show/${segmentInUrl(name)}`;
}

/** Returns the collection for a kind of entry: its API path, routes and operations. Throws if there is none. */
export function collectionOf({ type, route }: Engine, mount: string, { tab }: Kind): Collection {
  const found = collectionsOf({ path: mount, type }).find(({ listRoute }) => listRoute === route(mount, tab));
  if (found === undefined) throw new Error(`${type} has no collection ${tab}`);
  return found;
}
