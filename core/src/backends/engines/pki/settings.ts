/** Roles and configurations, whose field tables are their endpoints' field declarations. */

import type { Endpoint, Field } from '@holdfast/api';
import { isIdentifier } from '../../../base/identifier.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Context } from '../../../model/logical/context.ts';
import { checkDuration } from '../../../model/logical/duration.ts';
import { defaultsOf, shownFields, type Values, withGiven } from '../../../model/logical/field-table.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

export type Declared = Readonly<Record<string, Field>>;

/** The context of a handler that serves all paths of an endpoint. */
export type Call<Paths extends readonly Endpoint[]> = Context<Paths[number]>;

export type Settings<D extends Declared> = Values<D>;

/** Like `withGiven`, but checks the given durations and lists, and drops empty items. */
export function withRequested<D extends Declared>(
  declared: D,
  before: NoInfer<Settings<D>>,
  call: { readonly fields: Json; readonly given: ReadonlySet<string> },
): Settings<D> {
  const fields: Record<string, unknown> = {};
  for (const [name, { type }] of Object.entries(declared)) {
    if (!call.given.has(name)) continue;
    const value = call.fields[name];
    if (type === 'duration') checkDuration(name, Number(value));
    // Terraform sends [""] for no usages, and expects to read it back.
    fields[name] = Array.isArray(value)
      ? checkCount(name, value).filter((item) => item !== '' || name.endsWith('key_usage'))
      : value;
  }
  return withGiven(declared, before, { fields });
}

/** Ten times the number of names that public CAs put into a certificate. */
const ITEMS_MAX = 1000;

/** Returns `items`. Throws Refusal 400 if there are more than ITEMS_MAX. */
export function checkCount<T>(name: string, items: readonly T[]): readonly T[] {
  if (items.length > ITEMS_MAX)
    throw badRequest(`${name} has ${items.length} entries; the limit is ${ITEMS_MAX}`);
  return items;
}

export function wholeSeconds(ms: number): number {
  return Math.floor(ms / 1000);
}

export function shownSettings<D extends Declared>(declared: D, settings: Settings<D>): Json {
  return shownFields(declared, settings, wholeSeconds);
}

/** Defines a stored configuration of the mount. `initial` has the defaults that a declaration cannot express. */
export function configAt<D extends Declared>(key: string, declared: D, initial: Partial<Settings<D>> = {}) {
  let defaults: Settings<D> | undefined;
  const get = async (view: ReadTx): Promise<Settings<D>> => {
    defaults ??= { ...defaultsOf(declared), ...initial };
    // An entry may be older than a setting.
    return { ...defaults, ...(await getFrozenJson<Settings<D>>(view, key)) };
  };
  const put = (view: Context['view'], settings: Settings<D>): void => putJson(view, key, settings);
  return {
    get,
    put,
    read: async ({ view }: Pick<Context, 'view'>): Promise<Response> => ({
      data: shownSettings(declared, await get(view)),
    }),
    /** Stores the request's values. A later refusal aborts the transaction, so checks may follow. */
    async change(call: Pick<Context, 'view' | 'given'> & { readonly fields: Json }): Promise<Settings<D>> {
      const settings = withRequested(declared, await get(call.view), call);
      put(call.view, settings);
      return settings;
    },
  };
}

/** Collects the warnings whose condition held. */
export function warningsOf(...texts: readonly (string | false | undefined)[]): readonly string[] {
  return texts.filter((one): one is string => typeof one === 'string' && one !== '');
}

export const NAME_LENGTH_MAX = 512;

export function isPlainName(name: string): boolean {
  return name.length <= NAME_LENGTH_MAX && isIdentifier(name);
}
