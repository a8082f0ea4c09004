/** What tests do with the first stranded set that a primary lists. */
import type { Json } from '../model/logical/request.ts';
import { DR, type Site } from './sites.ts';

/** The path at which the set is compared and put back. */
export async function firstSet(site: Site): Promise<string> {
  return `${DR}/put-back/${(await site.read(`${DR}/put-back`)).text('data.sets.0.id')}`;
}

/** The paths of the writes that take access away, and wait for an operator. */
export async function waitingRestrictions(site: Site): Promise<readonly string[]> {
  const writes = (await site.read(await firstSet(site))).at('data.writes') as readonly Json[];
  return writes.filter(({ restricts }) => restricts).map(({ path }) => String(path));
}

/** Puts back the writes at `paths`, whatever they conflict with. */
export async function overwrite(site: Site, paths: readonly string[]): Promise<void> {
  const set = await firstSet(site);
  const listed = (await site.read(set)).rows('data.writes', 'path', 'cas').map((row) => row.split(' '));
  await site.write(set, {
    paths,
    cas: Object.fromEntries(listed.filter(([path = '']) => paths.includes(path))),
  });
}
