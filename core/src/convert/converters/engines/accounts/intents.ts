/**
 * Intents are the write-ahead entries of Vault's engines (`wal/`). An engine stores one before it changes an external system, and
 * deletes it once it has stored the outcome.
 */

import type { Bytes } from '../../../../base/bytes.ts';
import type { Item, Section } from '../../../contract/converter.ts';
import { Unconvertible } from '../../../source/storage.ts';
import { jsonOf, Stored } from '../../../source/stored.ts';

/** `time` is when it was stored, ms since 1970. */
export type Intent = { readonly type: string; readonly data: Stored; readonly time: number };

export const INTENTS = 'wal/';

export function intentOf(entry: Bytes): Intent {
  const stored = new Stored(jsonOf(entry));
  return { type: stored.text('type'), data: stored.object('data'), time: 1000 * stored.number('created_at') };
}

/** Builds the section that converts a mount's intents, with one function for each type. */
export function intentSection(
  byType: Readonly<Record<string, (item: Item, intent: Intent) => Promise<void>>>,
): Section {
  return {
    entries: INTENTS,
    path: INTENTS,
    async convert(item) {
      const intent = intentOf(item.value);
      if (!Object.hasOwn(byType, intent.type))
        throw new Unconvertible('Holdfast does not know this unfinished operation');
      await byType[intent.type]?.(item, intent);
    },
  };
}
