/** The github auth method. */
import { githubConfig } from '@holdfast/api/endpoints/github';
import { textOf } from '../../../../output/tree.ts';
import type { Item, Place, Section } from '../section.ts';
import { listed, restricting, single } from '../settings.ts';

/** A member logs in without its mappings too, and so without what their policies deny: the configuration comes last. */
export function* github(place: Place): Iterable<Section> {
  for (const folder of ['map/teams/', 'map/users/']) {
    yield restricting({
      folder,
      names: () => place.source.list(place.mount + folder),
      load: (name) => mappingOf(place, folder, name),
    });
  }
  yield single(place, githubConfig);
}

/** Vault stores every field of a write, and uses only `value`. */
async function mappingOf(place: Place, folder: string, name: string): Promise<Item | undefined> {
  const mapping = await listed(place, folder + name);
  if (mapping === undefined) return undefined;
  const value = textOf(mapping.get('value'));
  place.holds.checkPolicies(new Map([['policies', value.split(',').map((policy) => policy.trim())]]));
  // The list has the name in lower case, and Terraform compares it as it was written.
  const written = textOf(mapping.get('key'));
  const key = written.toLowerCase() === name ? written : name;
  return { content: [key, value], write: () => place.target.write(place.mount + folder + key, { value }) };
}
