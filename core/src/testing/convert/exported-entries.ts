import { EMPTY, text } from '../../base/bytes.ts';
import type { Exported } from './exported.ts';

/** The JSON documents of the target whose keys match. */
export function entries({ target }: Exported, pattern: RegExp) {
  const keys = [...target.scan('')].map(({ key }) => key).filter((key) => pattern.test(key));
  return Promise.all(keys.map(async (key) => JSON.parse(text((await target.get(key)) ?? EMPTY))));
}
