/** The names of a user's groups in the directory. A search that fails ends the login, since a group may carry a denial. */
import type { Bytes } from '../../../base/bytes.ts';
import type { DirectorySession, Entry } from '../../../base/directories.ts';
import { DirectoryFailure, hasResult, RESULT } from '../../../base/directories.ts';
import type { Env } from '../../../base/env.ts';
import type { Slot } from '../../../base/memory.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { DEFAULT_SETTINGS, type Settings } from '../../directory/connection.ts';
import { isSameDn, isUsableName, parseDn } from '../../directory/names.ts';
import { allTextsOf, find } from '../../directory/session.ts';
import { groupFilter } from './filters.ts';

/** Five times the groups that a Windows access token holds. */
const GROUPS_MAX = 5000;
const CHECK_INTERVAL_MS = 3_600_000;

const LAST_CHECK: Slot<{ groupdn: string; time: number }> = { create: () => ({ groupdn: '', time: 0 }) };

/** Returns the names of the groups of the user with this login name and DN. */
export async function groupsOf(
  env: Env,
  session: DirectorySession,
  settings: Settings,
  name: string,
  dn: string,
): Promise<readonly string[]> {
  const attribute = settings.groupattr || DEFAULT_SETTINGS.groupattr;
  let entries: readonly Entry[] = [];
  if (settings.use_token_groups) entries = await tokenGroups(session, settings, dn);
  else if (searchesGroupDn(settings)) {
    // memberUid is compared by case, and uid is not.
    const names = settings.case_sensitive_names ? [name] : [name, name.toLowerCase()];
    const query = {
      base: settings.groupdn,
      scope: 'sub',
      pageSize: Math.max(0, settings.max_page_size),
    } as const;
    for (const filter of new Set(names.map((one) => groupFilter(env, settings, one, dn))))
      entries = entries.concat(await find(session, settings, { ...query, filter, attributes: [attribute] }));
  }
  const values: string[] = [];
  for (const entry of bounded([...new Map(entries.map((one) => [one.dn, one])).values()])) {
    const own = bounded(await allTextsOf(session, settings, entry, attribute));
    // With groupattr=memberOf the search finds the user's own entry, which is no group.
    values.push(...(own.length > 0 || isSameDn(entry.dn, dn) ? own : [entry.dn]));
  }
  return [...new Set(bounded(values).map((value) => groupName(value, settings)))].filter(isUsableName);
}

/** For a user without groups: logs a groupdn that does not exist, at most once an hour. It never fails the login. */
export async function checkGroupDn(
  { env, instance }: ExternalContext,
  session: DirectorySession,
  settings: Settings,
): Promise<void> {
  const { groupdn } = settings;
  const last = instance.memory(LAST_CHECK);
  const time = env.clock.now();
  if (!searchesGroupDn(settings) || (last.groupdn === groupdn && time < last.time + CHECK_INTERVAL_MS))
    return;
  Object.assign(last, { groupdn, time });
  const entries = await find(session, settings, { base: groupdn }).catch((error: unknown) => {
    if (!(error instanceof DirectoryFailure)) throw error;
  });
  if (entries?.length !== 0) return;
  env.log
    .named('auth.ldap')
    .write('warn', 'groupdn does not exist, or the directory hides it: logins get no LDAP groups', {
      groupdn,
    });
}

/** Returns Vault's warning for a user without groups. */
export function groupWarnings(settings: Settings, groups: readonly string[]): readonly string[] {
  if (groups.length > 0 || !searchesGroupDn(settings)) return [];
  return [
    `no LDAP groups found in groupDN ${JSON.stringify(settings.groupdn)}; only policies from locally-defined groups available`,
  ];
}

function searchesGroupDn({ groupdn, use_token_groups }: Settings): boolean {
  return groupdn !== '' && !use_token_groups;
}

async function tokenGroups(
  session: DirectorySession,
  settings: Settings,
  dn: string,
): Promise<readonly Entry[]> {
  const [user] = await find(session, settings, { base: dn, attributes: ['tokenGroups'] });
  const groups: Entry[] = [];
  for (const sid of bounded(user?.attributes.get('tokengroups') ?? [])) {
    const found = await find(session, settings, { base: `<SID=${sidText(sid)}>` }).catch((error: unknown) => {
      // The group belongs to another domain of the forest.
      if (hasResult(error, RESULT.referral)) return [];
      throw error;
    });
    groups.push(...found.slice(0, 1));
  }
  return groups;
}

/** The first CN of a value that is a DN. */
function groupName(value: string, settings: Settings): string {
  const isCn = (type: string) => (settings.use_pre111_group_cn_behavior ? type : type.toUpperCase()) === 'CN';
  return parseDn(value)?.find(({ type }) => isCn(type))?.value ?? value;
}

/** MS-DTYP 2.4.2: revision, count, a big-endian authority of 6 bytes, and little-endian subauthorities of 4. */
function sidText(sid: Bytes): string {
  const [revision, count = 0] = sid;
  if (sid.length !== 8 + 4 * count)
    throw new DirectoryFailure('refused', 'tokenGroups holds a malformed SID');
  const view = new DataView(sid.buffer, sid.byteOffset, sid.length);
  const authority = view.getUint16(2) * 2 ** 32 + view.getUint32(4);
  const parts = Array.from({ length: count }, (_, at) => view.getUint32(8 + 4 * at, true));
  return ['S', revision, authority, ...parts].join('-');
}

function bounded<T>(groups: readonly T[]): readonly T[] {
  if (groups.length > GROUPS_MAX)
    throw new DirectoryFailure('refused', `the user has more than ${GROUPS_MAX} groups`);
  return groups;
}
