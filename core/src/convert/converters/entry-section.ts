/** Builds the export of entries that each become one entry of the target, and read there as they do here. */
import type { Json } from '../../model/logical/request.ts';
import type { ExportItem, ExportSection } from '../contract/exporter.ts';

/** Holdfast's key, the API path and the target's key. Each is followed by the entry's name, and defaults to the one before. */
type Names = { readonly keys: string; readonly path?: string; readonly target?: string };

export function entrySection(
  { keys, path = keys, target = path }: Names,
  ifLeftOut: 'nothing' | 'mount',
  fields: (item: ExportItem) => Json | Promise<Json>,
): ExportSection {
  return {
    keys,
    path,
    ifLeftOut,
    async export(item) {
      item.put(target + item.name, await fields(item));
      item.verify(item.path);
    },
  };
}
