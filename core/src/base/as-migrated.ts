/**
 * Preserves the values that Vault or OpenBao returned for a migrated item and that Holdfast's own fields cannot reproduce:
 * nanoseconds, time zones and authors. Clients compare whole responses, and restart workloads when one differs.
 *
 * Each value is tied to one of the item's times, and is shown only while that time is unchanged. So no write has to remove it,
 * and neither does an older version that copies it. Only responses depend on it.
 */

import { rfc3339 } from './time.ts';

type DisplayValue = string | Readonly<Record<string, string>> | null;

export type Migrated = {
  readonly asMigrated?: Readonly<Record<string, readonly [time: number, shown: DisplayValue]>>;
};

const RFC_3339 = /^[1-9]\d{3}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/;

/** Returns `item` with the source server's formatting of each time field, where that differs from ours. */
export function withTimeTexts<T extends object>(
  item: T & Migrated,
  texts: { readonly [field in keyof T]?: string | undefined },
): T & Migrated {
  let result = item;
  for (const field in texts) {
    const [time, text = ''] = [item[field], texts[field]];
    if (typeof time === 'number' && RFC_3339.test(text) && text !== rfc3339(time))
      result = withMigrated(result, field, time, text);
  }
  return result;
}

/** Returns `item` with the source server's value for `name`, which stays valid while the item's time equals `time`. */
export function withMigrated<T extends Migrated>(
  item: T,
  name: string,
  time: number | undefined,
  shown: DisplayValue | undefined,
): T {
  if (time === undefined || shown === undefined) return item;
  return { ...item, asMigrated: { ...item.asMigrated, [name]: [time, shown] } };
}

/** Returns the source server's value for `name`, or undefined if there is none or `time` has changed since the migration. */
export function asMigrated(item: Migrated, name: string, time: number | undefined): DisplayValue | undefined {
  const kept = item.asMigrated?.[name];
  return kept?.[0] === time ? kept?.[1] : undefined;
}

/** Formats a time field of `item` for a response. Returns undefined if the field is not set. */
export function displayTime<F extends string>(
  item: Migrated & { readonly [field in NoInfer<F>]?: number | undefined },
  field: F,
): string | undefined {
  const time: number | undefined = item[field];
  if (time === undefined) return undefined;
  const text = asMigrated(item, field, time);
  return typeof text === 'string' ? text : rfc3339(time);
}
