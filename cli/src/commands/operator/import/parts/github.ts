/** Imports the github auth method from a Vault or OpenBao server (the source). A section is the items of one kind. */
import { githubConfig } from '@holdfast/api/endpoints/github';
import { textOf } from '../../../../output/tree.ts';
import type { ImportContext, Item, Section } from '../section.ts';
import type { Listed } from '../settings.ts';
import { listedSection, restricting, singleSection } from '../settings.ts';

/**
 * Yields the team and user mappings, and then the configuration, which is skipped if a mapping was not imported. A member could
 * otherwise log in without its mappings, and so without the denials in their policies.
 */
export function* github(context: ImportContext): Iterable<Section> {
  for (const folder of ['map/teams/', 'map/users/'])
    yield restricting(listedSection(context, folder, mappingOf));
  yield singleSection(context, githubConfig);
}

/** Loads a team or user mapping. Vault stores every field of a write, and uses only `value`. */
async function mappingOf(context: ImportContext, { name, path, shown: mapping }: Listed): Promise<Item> {
  const value = textOf(mapping.get('value'));
  context.holds.checkPolicies(new Map([['policies', value.split(',').map((policy) => policy.trim())]]));
  // The list has the name in lower case, and Terraform compares it as it was written.
  const written = textOf(mapping.get('key'));
  const key = written.toLowerCase() === name ? written : name;
  const folder = path.slice(0, -name.length);
  return { content: [key, value], write: () => context.target.write(folder + key, { value }) };
}
