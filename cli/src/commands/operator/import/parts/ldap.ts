/**
 * Imports the LDAP auth method and the LDAP secrets engine from a Vault or OpenBao server (the source). A section is the items of
 * one kind. An import changes no password in a directory. `raw` reads the source's storage, and exists only with -source-raw.
 */
import type { Endpoint } from '@holdfast/api';
import { ldapConfig, ldapLibrary, ldapRole, ldapStaticRole } from '@holdfast/api/endpoints/ldap';
import { ldapAuthConfig, ldapAuthGroup, ldapAuthUser } from '@holdfast/api/endpoints/ldap-auth';
import { mapOf, type TreeMap, textOf } from '../../../../output/tree.ts';
import { plus, without } from '../fields.ts';
import { type ImportContext, type Item, isGuardedLogin, type Section } from '../section.ts';
import {
  type Adapt,
  bodyOf,
  HIDDEN,
  namedSection,
  ROTATED_BY_SOURCE,
  readListed,
  restricting,
  singleSection,
} from '../settings.ts';

const SHARED_LIBRARY_NOTE =
  'both servers now lend these accounts, but only the source changes their passwords; delete the set on the source server when the clients move';

/**
 * Yields the sections of the LDAP auth method: the group and user mappings, and then the configuration, which is skipped if a
 * mapping was not imported. A user could otherwise log in without its mappings, and so without the denials in their policies.
 */
export async function* ldapAuth(context: ImportContext): AsyncIterable<Section> {
  // Write `case_sensitive_names` first, because it decides how the mappings are stored. No login works with this setting alone.
  const config = await context.report.attempt(`${context.mount}config`, () =>
    context.source.read(`${context.mount}config`),
  );
  const mappings = [ldapAuthGroup, ldapAuthUser].map((endpoint) =>
    restricting(namedSection(context, endpoint)),
  );
  if (
    config?.get('case_sensitive_names') === true &&
    !context.isDry &&
    !isGuardedLogin(context, context.mount)
  )
    await context.target.write(`${context.mount}config`, { case_sensitive_names: true });
  yield* mappings;
  yield configOf(context, ldapAuthConfig);
}

/** Yields the sections of the LDAP secrets engine: its configuration, roles, static roles and library sets. */
export function* ldap(context: ImportContext): Iterable<Section> {
  const { source, report, mount } = context;
  yield configOf(context, ldapConfig);
  yield inFolders(context, ldapRole);
  yield inFolders(context, ldapStaticRole, async (role, name) => {
    report.note(`${mount}static-role/${name}`, ROTATED_BY_SOURCE);
    const password = (await source.read(`${mount}static-cred/${name}`))?.get('password');
    return plus(without(role, ['last_vault_rotation']), { password, skip_import_rotation: true });
  });
  yield inFolders(context, ldapLibrary, (set, name) => {
    report.note(`${mount}library/${name}`, SHARED_LIBRARY_NOTE);
    return plus(set, { skip_import_rotation: true });
  });
}

function inFolders(context: ImportContext, endpoint: Endpoint, adapt?: Adapt): Section {
  const section = namedSection(context, endpoint, adapt);
  async function below(folder: string): Promise<readonly string[]> {
    const names: string[] = [];
    for (const name of await context.source.list(context.mount + section.folder + folder))
      names.push(...(name.endsWith('/') ? await below(folder + name) : [folder + name]));
    return names;
  }
  return { ...section, names: () => below('') };
}

function configOf(context: ImportContext, endpoint: Endpoint): Section {
  return { ...singleSection(context, endpoint), load: () => configItem(context, endpoint) };
}

async function configItem(context: ImportContext, endpoint: Endpoint): Promise<Item | undefined> {
  const { target, report, raw } = context;
  const path = `${context.mount}config`;
  const shown = await readListed(context, 'config');
  if (shown === undefined) return undefined;
  // A rotation on either server would lock the other one out.
  const isScheduled = Boolean(shown.get('rotation_period') || shown.get('rotation_schedule'));
  if (isScheduled)
    report.note(
      path,
      'automated rotation is disabled here; enable it when the source server has stopped rotating',
    );
  const settings = plus(bodyOf(context, endpoint, path, without(shown, ['last_bind_password_rotation'])), {
    disable_automated_rotation: isScheduled || undefined,
  });
  if (raw !== undefined) {
    // A mount that was never configured shows defaults, and stores nothing.
    const stored = (await raw.list('')).includes('config') ? await raw.json('config') : new Map();
    const content = bodyOf(context, endpoint, path, plus(settings, secretsIn(stored)));
    return { content, write: () => target.write(path, content) };
  }
  const binddn = textOf(shown.get('binddn'));
  if (binddn === '') return { content: settings, write: () => target.write(path, settings) };
  report.note(
    path,
    `bindpass and a client certificate are not readable; write binddn="${binddn}" and bindpass to this path, or use -source-raw`,
  );
  // Use a placeholder DN too: with a wrong password under the real DN, the directory would lock the account that the source
  // server still uses.
  const standIn = { binddn: HIDDEN, bindpass: HIDDEN };
  return {
    content: settings,
    write: (present) =>
      target.write(path, plus(without(settings, ['binddn']), present?.get('binddn') ? {} : standIn)),
  };
}

/** Returns the secrets of a stored configuration. The secrets engine nests them under `LDAP`. */
function secretsIn(stored: TreeMap) {
  const entry = stored.has('LDAP') ? mapOf(stored.get('LDAP')) : stored;
  const text = (...names: readonly string[]) =>
    names.map((name) => textOf(entry.get(name))).find(Boolean) ?? '';
  return {
    bindpass: text('bindpass'),
    client_tls_cert: text('client_tls_cert', 'ClientTLSCert'),
    client_tls_key: text('client_tls_key', 'ClientTLSKey'),
  };
}
