/**
 * Imports entities, groups, login MFA and the settings of identity tokens from a Vault or OpenBao server (the source). A section
 * is the items of one kind.
 */

import type { Endpoint } from '@holdfast/api';
import { identityOidcConfig, identityOidcKey, identityOidcRole } from '@holdfast/api/endpoints/identity-oidc';
import { sysImportEntity, sysImportGroup } from '@holdfast/api/endpoints/sys-import';
import { pick, plus, without } from '../fields.ts';
import type { ImportContext, Section } from '../section.ts';
import { checkSettings, listedSection, namedSection, singleSection } from '../settings.ts';
import { mfa } from './mfa.ts';
import { deploymentIssuer, oidcProvider } from './oidc-provider.ts';

/** The fields of an entity or a group that are derived from other items. */
const DERIVED = [
  'direct_group_ids',
  'group_ids',
  'inherited_group_ids',
  'parent_group_ids',
  'modify_index',
  'namespace_id',
];

export function* identity(context: ImportContext): Iterable<Section> {
  yield entityOrGroupSection(context, 'entity/id/', sysImportEntity);
  yield entityOrGroupSection(context, 'group/id/', sysImportGroup);
  yield* mfa(context);
  yield singleSection(context, identityOidcConfig, async (config) =>
    plus(config, { issuer: config.get('issuer') || (await deploymentIssuer(context)) || undefined }),
  );
  yield { ...namedSection(context, identityOidcKey), isBuiltIn: (name) => name === 'default' };
  yield namedSection(context, identityOidcRole, (role, name) => {
    context.report.note(
      `identity/oidc/role/${name}`,
      'a new key pair signs its identity tokens; services must fetch the keys from this server',
    );
    return role;
  });
  yield* oidcProvider(context);
}

function entityOrGroupSection(context: ImportContext, folder: string, endpoint: Endpoint): Section {
  const { target, mount } = context;
  return {
    ...listedSection(context, folder, async (_, { path, shown }) => {
      const kind = { ...endpoint, backend: 'identity', path: folder };
      checkSettings(context, kind, path, without(shown, DERIVED));
      const content = pick(shown, Object.keys(endpoint.fields));
      const write = async (): Promise<unknown> =>
        (await target.write(`sys/${endpoint.path}`, content)).get('complete') === false && write();
      return { content, write };
    }),
    // Compare only the update time. Memberships change as other items of the same run are imported, and each change by an
    // operator sets this time.
    async present(id) {
      const shown = await target.read(mount + folder + id);
      return shown && pick(shown, ['last_update_time']);
    },
  };
}
