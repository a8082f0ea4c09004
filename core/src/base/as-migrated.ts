/**
 * What Vault or OpenBao showed of a migrated item, where Holdfast's own fields cannot reproduce it: nanoseconds, time zones and
 * authors. Clients compare whole responses, and restart workloads when one differs.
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

/** `item` with the source's texts of its times, by field. */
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

export function withMigrated<T extends Migrated>(
  item: T,
  name: string,
  time: number | undefined,
  shown: DisplayValue | undefined,
): T {
  if (time === undefined || shown === undefined) return item;
  return { ...item, asMigrated: { ...item.asMigrated, [name]: [time, shown] } };
}

export function asMigrated(item: Migrated, name: string, time: number | undefined): DisplayValue | undefined {
  const kept = item.asMigrated?.[name];
  return kept?.[0] === time ? kept?.[1] : undefined;
}

/** A time of `item` for a response; undefined when it has none. */
export function displayTime<F extends string>(
  item: Migrated & { readonly [field in NoInfer<F>]?: number | undefined },
  field: F,
): string | undefined {
  const time: number | undefined = item[field];
  if (time === undefined) return undefined;
  const text = asMigrated(item, field, time);
  return typeof text === 'string' ? text : rfc3339(time);
}
