/** Exports a github auth mount to Vault or OpenBao (the target). */
import { CONFIG, CONFIG_FIELDS, type Config, getConfig } from '../../../backends/auth/github/config.ts';
import { type Mapping, TEAMS, USERS } from '../../../backends/auth/github/mappings.ts';
import type { Credential } from '../../../backends/auth/github/renewal.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem, ExportSection } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, sameNames } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { entrySection } from '../entry-section.ts';
import { TWINS } from './github.ts';
import { fieldsWithToken } from './token-fields-export.ts';

export const githubExporter: Exporter = {
  sections: () => [entrySection({ keys: CONFIG }, 'nothing', configFields), mappings(TEAMS), mappings(USERS)],
  async login({ view }, { internal }) {
    // Only logins of this method create tokens at its path.
    const credential = internal as Credential | undefined;
    // Vault would send the GitHub token to whichever server is configured.
    if (credential === undefined || credential.baseUrl !== (await getConfig(view))?.baseUrl)
      throw new Unconvertible('it has no GitHub token for the present base_url');
    return { internal_data: { token: credential.token } };
  },
};

async function configFields(item: ExportItem): Promise<Json> {
  const config = item.json<Config>();
  const fields = await fieldsWithToken(item, config, TWINS, decisionsOf(CONFIG_FIELDS));
  if (config.token.policies.length > 0)
    item.report(
      'note',
      'Vault renews no token that has policies from token_policies; assign them in map/teams/default instead',
    );
  return fields;
}

/**
 * Builds the section for team or user mappings. A mapping may assign a policy that denies, so the mount is left out if one cannot
 * be exported.
 */
function mappings(keys: string): ExportSection {
  return entrySection({ keys, target: `struct/${keys}` }, 'mount', (item) =>
    fieldsOf(item.json<Mapping>(), sameNames('key', 'value')),
  );
}
