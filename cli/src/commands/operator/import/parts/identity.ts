/** Entities, groups, login MFA and the settings of identity tokens. */

import type { Endpoint } from '@holdfast/api';
import { identityOidcConfig, identityOidcKey, identityOidcRole } from '@holdfast/api/endpoints/identity-oidc';
import { sysImportEntity, sysImportGroup } from '@holdfast/api/endpoints/sys-import';
import { pick, plus, without } from '../members.ts';
import type { Place, Section } from '../section.ts';
import { checkSettings, listed, named, single } from '../settings.ts';
import { mfa } from './mfa.ts';
import { deploymentIssuer, oidcProvider } from './oidc-provider.ts';

/** Members of an entity or a group that follow from other items. */
const DERIVED = [
  'direct_group_ids',
  'group_ids',
  'inherited_group_ids',
  'parent_group_ids',
  'modify_index',
  'namespace_id',
];

export function* identity(place: Place): Iterable<Section> {
  yield members(place, 'entity/id/', sysImportEntity);
  yield members(place, 'group/id/', sysImportGroup);
  yield* mfa(place);
  yield single(place, identityOidcConfig, async (config) =>
    plus(config, { issuer: config.get('issuer') || (await deploymentIssuer(place)) || undefined }),
  );
  yield { ...named(place, identityOidcKey), isBuiltIn: (name) => name === 'default' };
  yield named(place, identityOidcRole, (role, name) => {
    place.report.note(
      `identity/oidc/role/${name}`,
      'a new key pair signs its identity tokens; services must fetch the keys from this server',
    );
    return role;
  });
  yield* oidcProvider(place);
}

function members(place: Place, folder: string, endpoint: Endpoint): Section {
  const { source, target, mount } = place;
  return {
    folder,
    names: () => source.list(mount + folder),
    async load(id) {
      const shown = await listed(place, folder + id);
      if (shown === undefined) return undefined;
      const kind = { ...endpoint, backend: 'identity', path: folder };
      checkSettings(place, kind, mount + folder + id, without(shown, DERIVED));
      const content = pick(shown, Object.keys(endpoint.fields));
      const write = async (): Promise<unknown> =>
        (await target.write(`sys/${endpoint.path}`, content)).get('complete') === false && write();
      return { content, write };
    },
    // Memberships change with other items of the same run; each change by an operator sets this time.
    async present(id) {
      const shown = await target.read(mount + folder + id);
      return shown && pick(shown, ['last_update_time']);
    },
  };
}
