/** Shared helpers of the paths filter tests. */
import type { Json } from '../../model/logical/request.ts';
import { Regions } from '../regions.ts';
import { PERFORMANCE, type Site } from '../sites.ts';
import { LAYOUTS, type Layout } from '../stores.ts';

export const FILTER = `${PERFORMANCE}/primary/paths-filter`;
export const SECRET = 'name-of-a-european-secret';

export const mount = (site: Site, path: string, more: Json = {}) =>
  site.write(`sys/mounts/${path}`, { type: 'kv', ...more });
export const data = async (site: Site, path: string) => (await site.read(path)).at('data');
export const mounted = async (site: Site) =>
  Object.keys((await data(site, 'sys/mounts')) as Json).filter(
    (path) => !/^(sys|identity|cubbyhole)\//.test(path),
  );

export function isOnDisk({ volume }: Site, needle: string): boolean {
  const tables = [volume.root, ...[...volume.tables.values()].map(({ disk }) => disk)];
  const rows = tables.flatMap((table) => [...table.rows.entries('', undefined)].flat());
  const files = [...volume.files.keys()].map((path) => volume.bytesOf(path));
  return [...rows, ...files].some((content) => Buffer.from(content).includes(needle));
}

/** The primary has `kv/` and `eu/`, which has one secret. `wasSent` searches the connections of its secondary. */
export async function withFilter(filter?: Json, layouts: readonly Layout[] = LAYOUTS) {
  const regions = new Regions();
  regions.layouts = layouts;
  const frames: Buffer[] = [];
  regions.network.onFrame = (frame, dialler) =>
    void (dialler === b.address && frames.push(Buffer.from(frame)));
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  for (const path of ['kv', 'eu']) await mount(a, path);
  await a.write(`eu/${SECRET}`, { value: 'eu' });
  await a.write('kv/name-of-a-global-secret', { value: 'global' });
  if (filter !== undefined) await a.write(`${FILTER}/b`, filter);
  await regions.join(a, b);
  const wasSent = (needle: string) => frames.some((frame) => frame.includes(needle));
  return { regions, a, b, clock: regions.env.clock, wasSent };
}
