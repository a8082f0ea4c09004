/** Converts a github auth mount from Vault or OpenBao. */
import { getConfig } from '../../../backends/auth/github/config.ts';
import { TEAMS, USERS } from '../../../backends/auth/github/mappings.ts';
import type { Credential } from '../../../backends/auth/github/renewal.ts';
import type { Converter, Item, Section } from '../../contract/converter.ts';
import { tokenFields } from './token-fields.ts';

/** The stored names of the deprecated token fields. */
export const TWINS = { ttl: 'ttl', max_ttl: 'max_ttl' };

export const githubConverter: Converter = {
  sections: () => [
    { entries: 'config', path: 'config', convert: convertConfig },
    mappings(TEAMS),
    mappings(USERS),
  ],
  async login({ view }, { internal }) {
    const token = internal.text('token');
    const config = await getConfig(view);
    return config && token !== '' ? ({ token, baseUrl: config.baseUrl } satisfies Credential) : undefined;
  },
};

async function convertConfig(item: Item): Promise<void> {
  const stored = item.stored();
  const body = { ...tokenFields(stored, TWINS), ...stored.rest() };
  // The last argument replaces the handler's call to GitHub. Without an organization_id, the next login stores it, as in Vault.
  await item.write('config', body, (config) => config);
}

function mappings(folder: string): Section {
  return {
    entries: `struct/${folder}`,
    path: folder,
    async convert(item) {
      // Vault stores every field of a write, and uses only a `value` that is a string.
      const { key, value } = item.stored().rest();
      const written = typeof key === 'string' && key.toLowerCase() === item.name ? key : item.name;
      await item.write(folder + written, typeof value === 'string' ? { value } : {});
    },
  };
}
