/** Exports a github auth mount to Vault or OpenBao (the target). */
import { CONFIG, type Config, getConfig } from '../../../backends/auth/github/config.ts';
import { type Mapping, TEAMS, USERS } from '../../../backends/auth/github/mappings.ts';
import type { Credential } from '../../../backends/auth/github/renewal.ts';
import type { Exporter, ExportItem, ExportSection } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { TWINS } from './github.ts';
import { IN_TOKEN_FIELDS, storedTokenFields } from './token-fields-export.ts';

export const githubExporter: Exporter = {
  sections: () => [
    { keys: CONFIG, path: () => 'config', export: exportConfig, ifLeftOut: 'nothing' },
    mappings(TEAMS),
    mappings(USERS),
  ],
  async login({ view }, { internal }) {
    // Only logins of this method create tokens at its path.
    const credential = internal as Credential | undefined;
    // Vault would send the GitHub token to whichever server is configured.
    if (credential === undefined || credential.baseUrl !== (await getConfig(view))?.baseUrl)
      throw new Unconvertible('it has no GitHub token for the present base_url');
    return { internal_data: { token: credential.token } };
  },
};

async function exportConfig(item: ExportItem): Promise<void> {
  const config = item.json<Config>();
  item.put('config', {
    ...fieldsOf(config, {
      organization: 'organization',
      organizationId: 'organization_id',
      baseUrl: 'base_url',
      token: IN_TOKEN_FIELDS,
      oldNames: IN_TOKEN_FIELDS,
    }),
    ...(await storedTokenFields(item, 'config', config, TWINS)),
  });
  if (config.token.policies.length > 0)
    item.report(
      'note',
      'Vault renews no token that has policies from token_policies; assign them in map/teams/default instead',
    );
  item.verify('config');
}

/**
 * Builds the section for team or user mappings. A mapping may assign a policy that denies, so the mount is left out if one cannot
 * be exported.
 */
function mappings(folder: string): ExportSection {
  return {
    keys: folder,
    path: (name) => folder + name,
    ifLeftOut: 'mount',
    async export(item) {
      item.put(
        `struct/${folder}${item.name}`,
        fieldsOf(item.json<Mapping>(), { key: 'key', value: 'value' }),
      );
      item.verify(folder + item.name);
    },
  };
}
