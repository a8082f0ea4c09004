/**
 * Imports database connections and roles from a Vault or OpenBao server (the source). A section is the items of one kind. An
 * import changes no password at any database. `raw` reads the source's storage, and exists only with -source-raw. Without it a
 * new connection gets the placeholder password `HIDDEN`.
 */
import {
  DATABASE_PLUGINS,
  databaseConnection,
  databaseRole,
  databaseStaticRole,
} from '@holdfast/api/endpoints/database';
import { detailsInUse } from '@holdfast/api/import-database';
import { howToInstall } from '@holdfast/api/known-plugins';
import { mapOf, textOf } from '../../../../output/tree.ts';
import { plus, without } from '../fields.ts';
import type { ImportContext, Item, Section } from '../section.ts';
import type { Listed } from '../settings.ts';
import { bodyOf, HIDDEN, listedSection, namedSection, ROTATED_BY_SOURCE } from '../settings.ts';

export function* database(context: ImportContext): Iterable<Section> {
  const lacking = new Set<string>();
  yield listedSection(context, databaseConnection, (_, listed) => connectionOf(context, listed, lacking));
  yield namedSection(context, databaseRole, (role) =>
    lacking.has(textOf(role.get('db_name'))) ? undefined : role,
  );
  yield listedSection(context, databaseStaticRole, (_, listed) => staticRoleOf(context, listed, lacking));
}

/** Loads a connection. If Holdfast does not support its plugin, the connection is skipped and its name is added to `lacking`. */
async function connectionOf(
  context: ImportContext,
  { name, path, shown }: Listed,
  lacking: Set<string>,
): Promise<Item | undefined> {
  const { target, report, raw } = context;
  if (!DATABASE_PLUGINS.some((plugin) => plugin === shown.get('plugin_name'))) {
    lacking.add(name);
    const plugin = textOf(shown.get('plugin_name'));
    return report.leave(
      path,
      `Holdfast does not support ${plugin}; the connection and its roles stay on the source server. To write them here manually, or to move them by a snapshot restore, ${howToInstall({ kind: 'database', name: plugin })}`,
    );
  }
  if (raw === undefined)
    report.note(path, 'the password is not readable; write it to this path, or use -source-raw');
  if (shown.get('rotation_period') || shown.get('rotation_schedule')) report.note(path, ROTATED_BY_SOURCE);
  const stored = mapOf(((await raw?.json(`config/${name}`)) ?? shown).get('connection_details'));
  // The source may be Holdfast, which reads every field that it declares.
  const declared = Object.keys(databaseConnection.fields);
  const details = [
    ...[...stored].filter(([field]) => declared.includes(field)),
    ...detailsInUse(textOf(shown.get('plugin_name')), [...without(stored, declared)], (text) =>
      report.note(path, text),
    ),
  ];
  const settings = without(shown, [
    'connection_details',
    'root_credentials_rotate_statements',
    'plugin_version',
    'running_plugin_version',
  ]);
  const content = plus(bodyOf(context, databaseConnection, path, new Map([...details, ...settings])), {
    root_rotation_statements: shown.get('root_credentials_rotate_statements'),
  });
  return {
    content,
    async write(present) {
      await target.write(
        path,
        plus(content, { password: raw || present ? undefined : HIDDEN, verify_connection: false }),
      );
      // It is stored first, so that its roles are imported even if the report says that the database is unreachable.
      if (raw && shown.get('verify_connection')) await target.write(path, { verify_connection: true });
    },
  };
}

async function staticRoleOf(
  context: ImportContext,
  { name, path, shown: role }: Listed,
  lacking: ReadonlySet<string>,
): Promise<Item | undefined> {
  const { source, target, report, mount } = context;
  if (lacking.has(textOf(role.get('db_name')))) return undefined;
  report.note(path, ROTATED_BY_SOURCE);
  const settings = bodyOf(
    context,
    databaseStaticRole,
    path,
    without(role, ['last_vault_rotation', 'next_vault_rotation']),
  );
  const content = plus(settings, {
    password: (await source.read(`${mount}static-creds/${name}`))?.get('password'),
  });
  return {
    content,
    async write() {
      await target.write(path, plus(content, { skip_import_rotation: true }));
      // The setting has taken effect. Restore the value that the source shows.
      await target.write(path, { skip_import_rotation: role.get('skip_import_rotation') ?? false });
    },
  };
}
