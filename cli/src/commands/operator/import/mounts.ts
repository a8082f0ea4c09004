/**
 * Imports the mount tables of secrets engines and auth methods from the source, a Vault or OpenBao server. A mount keeps its
 * accessor, by which a later run detects that it was moved. Each mount type has a function that yields its sections, a section
 * being the items of one kind. A hold on a path keeps the items below it from being imported.
 */

import { ABSENT_AUTH_METHODS, ABSENT_ENGINES, notInHoldfast } from '@holdfast/api/absent';
import { sysMountTune } from '@holdfast/api/endpoints/sys-mounts';
import { isSet } from '@holdfast/api/import-rule';
import { howToInstall, originOf } from '@holdfast/api/known-plugins';
import { mapOf, numberOf, type TreeMap, textOf } from '../../../output/tree.ts';
import { pick, plus, without } from './fields.ts';
import { approle } from './parts/approle.ts';
import { aws } from './parts/aws.ts';
import { awsAuth } from './parts/aws-auth.ts';
import { database } from './parts/database.ts';
import { github } from './parts/github.ts';
import { kvVersion1, kvVersion2 } from './parts/kv.ts';
import { ldap, ldapAuth } from './parts/ldap.ts';
import { cert, jwt, kubernetes, token, userpass } from './parts/logins.ts';
import { pki } from './parts/pki.ts';
import { ssh } from './parts/ssh.ts';
import { totp } from './parts/totp.ts';
import { transit } from './parts/transit.ts';
import { RawStorage } from './raw-storage.ts';
import { reconcile, retryRefused } from './reconcile.ts';
import {
  excludedHere,
  type ImportContext,
  type Item,
  isExcluded,
  isGuardedLogin,
  type Section,
  type Sections,
} from './section.ts';
import { ItemFailure, type Server } from './server.ts';
import { checkSettings } from './settings.ts';

type Table = {
  /** The table's path below sys/. */
  readonly folder: string;
  /** The prefix in request paths and in sys/raw. */
  readonly prefix: string;
  readonly storage: string;
  readonly types: Readonly<Record<string, Sections>>;
  readonly absent: typeof ABSENT_ENGINES;
};

const TABLES: readonly Table[] = [
  {
    folder: 'mounts/',
    prefix: '',
    storage: 'logical/',
    absent: ABSENT_ENGINES,
    types: {
      kv: kvVersion1,
      'kv-v2': kvVersion2,
      aws,
      database,
      ldap,
      openldap: ldap,
      pki,
      ssh,
      totp,
      transit,
    },
  },
  {
    folder: 'auth/',
    prefix: 'auth/',
    storage: 'auth/',
    absent: ABSENT_AUTH_METHODS,
    types: {
      approle,
      aws: awsAuth,
      cert,
      github,
      jwt,
      kubernetes,
      ldap: ldapAuth,
      oidc: jwt,
      token,
      userpass,
    },
  },
];

const BUILT_IN_TYPES: readonly string[] = ['system', 'identity', 'cubbyhole', 'agent_registry'];
const SETTINGS = [
  'type',
  'accessor',
  'description',
  'options',
  'config',
  'local',
  'seal_wrap',
  'external_entropy_access',
];
const LISTS = [
  'audit_non_hmac_request_keys',
  'audit_non_hmac_response_keys',
  'passthrough_request_headers',
  'allowed_response_headers',
];

/** The mounts of a table, by path. */
type Rows = Map<string, TreeMap>;
/** The source's system lease TTLs in seconds, where they are shorter than the target's. */
type SystemTtls = { readonly default_lease_ttl?: number; readonly max_lease_ttl?: number };
/** One mount table on both servers: `old` has the source's mounts, and `here` the target's. */
type TableOnBothServers = {
  readonly sys: ImportContext;
  readonly table: Table;
  readonly old: Rows;
  readonly here: Rows;
  readonly ttls: SystemTtls;
};
type Mounted = { readonly place: ImportContext; readonly sections: Sections };

/** Imports the mounts, and returns those whose contents can be imported. */
export async function importMounts(sys: ImportContext): Promise<readonly Mounted[]> {
  const mounted: Mounted[][] = [];
  const ttls = await shorterTtls(sys);
  for (const table of TABLES) {
    const old = await sys.report.attempt(`sys/${table.folder}`, () => rowsOf(sys.source, table));
    if (old === undefined) continue;
    const here: Rows = sys.uuid === undefined ? new Map() : await rowsOf(sys.target, table);
    const both = { sys, table, old, here, ttls };
    const moved = await followMoves(both);
    const excluded = excludedHere(sys).flatMap((path) => [
      path,
      `sys/${table.prefix ? '' : table.folder}${path}`,
    ]);
    await retryRefused(await reconcile({ ...sys, excluded }, sectionOf(both)));
    // A dry run leaves a moved mount at its old path, where no comparison finds its items.
    mounted.push(
      [...old].flatMap(([path, row]) =>
        sys.isDry && moved.includes(path) ? [] : (mountedAt(both, path, row) ?? []),
      ),
    );
  }
  return mounted.flat();
}

/**
 * Returns the source's system lease TTLs where they are shorter than the target's. Its configuration file sets them, so they are
 * read from the `sys/` mount, which cannot be tuned.
 */
async function shorterTtls({ source, target, report, holds, ...run }: ImportContext): Promise<SystemTtls> {
  const path = 'sys/mounts/sys/tune';
  if (isExcluded(run, path)) return {};
  const both = await report.attempt(path, async () => [await source.read(path), await target.read(path)]);
  if (both === undefined) holds.hold('', path);
  const shorter = ['default_lease_ttl', 'max_lease_ttl'].flatMap((name) => {
    const [old = 0, here = 0] = (both ?? []).map((tune) => numberOf(tune?.get(name)));
    if (old === 0 || old >= here) return [];
    report.note(
      path,
      `${name} is ${old}s there and ${here}s here, so imported mounts are tuned to ${old}s; set it in the configuration for new mounts`,
    );
    return [[name, old]];
  });
  return Object.fromEntries(shorter);
}

async function rowsOf(server: Server, { folder }: Table): Promise<Rows> {
  const all = await server.read(`sys/${folder}`);
  if (all === undefined) throw new ItemFailure('the mount table is missing');
  return new Map(
    [...all]
      .map(([path, row]) => [path, mapOf(row)] as const)
      .filter(([, row]) => !BUILT_IN_TYPES.includes(typeOf(row))),
  );
}

function typeOf(row: TreeMap): string {
  const type = textOf(row.get('type'))
    .replace(/^ns_/, '')
    .replace(/^generic$/, 'kv');
  return type === 'kv' && mapOf(row.get('options')).get('version') === '2' ? 'kv-v2' : type;
}

/** Repeats the source's mount moves on the target, and returns the new paths. */
async function followMoves({
  sys,
  table: { prefix },
  old,
  here,
}: TableOnBothServers): Promise<readonly string[]> {
  const paths = new Map([...old].map(([path, row]) => [row.get('accessor'), path]));
  const moved: string[] = [];
  for (const [from, row] of [...here]) {
    const to = paths.get(row.get('accessor'));
    if (to === undefined || here.has(to) || [from, to].some((path) => isExcluded(sys, prefix + path)))
      continue;
    if (!sys.isDry) await sys.target.write('sys/remount', { from: prefix + from, to: prefix + to });
    here.delete(from);
    here.set(to, row);
    moved.push(to);
  }
  return moved;
}

function sectionOf(both: TableOnBothServers): Section {
  const { sys, table, old, here } = both;
  return {
    folder: table.folder,
    names: async () => [...old.keys()],
    load: async (path) => itemOf(both, path),
    present: async (path) => (here.has(path) ? pick(mapOf(here.get(path)), SETTINGS) : undefined),
    isBuiltIn: (path) => canMergeInto(mapOf(here.get(path)), mapOf(old.get(path))),
    async remove(path) {
      if (!sys.overwrites)
        throw new ItemFailure(
          'the mount no longer exists on the source server; disable it here, or use -overwrite',
        );
      await sys.target.delete(`sys/${table.folder}${path}`);
    },
  };
}

/**
 * Whether an existing mount can take the source's items. Two servers' secrets can share a KV mount, but two CAs or two auth
 * methods would replace each other's settings.
 */
function canMergeInto(own: TreeMap, row: TreeMap): boolean {
  return own.get('accessor') === row.get('accessor') || ['kv', 'kv-v2', 'token'].includes(typeOf(row));
}

function itemOf({ sys, table, old, here, ttls }: TableOnBothServers, path: string): Item | undefined {
  const row = mapOf(old.get(path));
  const type = typeOf(row);
  const mount = table.prefix + path;
  if (!Object.hasOwn(table.types, type)) {
    const absent = table.absent.find(({ name }) => name === type);
    const plugin = { kind: table.prefix ? 'auth' : 'secret', name: type } as const;
    const withPlugin =
      absent && !originOf(plugin)
        ? ''
        : `; or ${howToInstall(plugin)}. Then enable and configure the mount manually: only a snapshot restore moves a plugin's data`;
    return sys.report.leave(
      mount,
      `the type ${type} is ${notInHoldfast(absent ?? { name: type, instead: 'keep the source server for it' })}${withPlugin}`,
    );
  }
  const own = here.get(path);
  const isUpgrade = type === 'kv-v2' && own?.get('accessor') === row.get('accessor');
  if (own !== undefined && typeOf(own) !== type && !isUpgrade)
    throw new ItemFailure(
      `the path has a ${typeOf(own)} mount here and a ${type} mount on the source server; move or disable one`,
    );
  const at = `sys/${table.folder}${path}`;
  sys.holds.check(mount);
  if (row.get('running_sha256'))
    sys.report.note(
      at,
      `the source runs an external plugin; only what the built-in ${type} knows of it is imported`,
    );
  checkSettings(sys, sysMountTune, at, without(mapOf(row.get('config')), ['force_no_cache']));
  const maxTtl = numberOf(mapOf(row.get('config')).get('max_lease_ttl')) || ttls.max_lease_ttl;
  if (sys.holds.operators && type === 'token' && maxTtl)
    sys.report.note(
      at,
      `its max_lease_ttl of ${maxTtl}s also limits new on-call tokens; tune it here if they must last longer`,
    );
  return {
    content: plus(pick(row, SETTINGS), ttls),
    async write() {
      const config = pick(mapOf(row.get('config')), ['force_no_cache']);
      const isNew = !here.has(path);
      if (isNew) await sys.target.write(at, plus(without(pick(row, SETTINGS), ['accessor']), { config }));
      await sys.target
        .write(`${at}tune`, tuningOf(row, ttls, table.prefix !== '' && type !== 'token'))
        .catch(async (error: unknown) => {
          // The new mount is still empty, and would otherwise remain without its limits.
          if (isNew && error instanceof ItemFailure) await sys.target.delete(at);
          throw error;
        });
      try {
        await sys.target.write('sys/import/accessor', { mount, accessor: row.get('accessor') });
      } finally {
        here.set(path, mapOf(await sys.target.read(at)));
      }
    },
  };
}

/**
 * Returns the body of the tune request. It includes every setting, so that one that was removed on the source is removed here
 * too.
 */
function tuningOf(row: TreeMap, ttls: SystemTtls, hasTokenType: boolean): TreeMap {
  const config = mapOf(row.get('config'));
  const max = numberOf(config.get('max_lease_ttl')) || ttls.max_lease_ttl;
  const usual = numberOf(config.get('default_lease_ttl')) || ttls.default_lease_ttl;
  const lockout = mapOf(config.get('user_lockout_config'));
  const seconds = (from: TreeMap, name: string): string => String(numberOf(from.get(name)) || '');
  return plus(pick(row, ['description', 'options']), {
    ...Object.fromEntries(LISTS.map((name) => [name, config.get(name) ?? []])),
    default_lease_ttl: usual === undefined ? 'system' : String(Math.min(usual, max ?? usual)),
    max_lease_ttl: String(max ?? 'system'),
    durability: config.get('durability'),
    listing_visibility: config.get('listing_visibility') ?? '',
    token_type: hasTokenType ? config.get('token_type') : undefined,
    user_lockout_config: isSet(lockout)
      ? {
          lockout_threshold: lockout.get('user_lockout_threshold') || '',
          lockout_duration: seconds(lockout, 'user_lockout_duration'),
          lockout_counter_reset_duration: seconds(lockout, 'user_lockout_counter_reset_duration'),
          lockout_disable: lockout.get('user_lockout_disable'),
        }
      : undefined,
  });
}

function mountedAt(
  { sys, table, here }: TableOnBothServers,
  path: string,
  row: TreeMap,
): Mounted | undefined {
  const mount = table.prefix + path;
  const sections = table.types[typeOf(row)];
  if (sections === undefined || isExcluded(sys, mount)) return undefined;
  const own = here.get(path);
  const at = `sys/${table.folder}${path}`;
  if (sys.report.isMissing(at)) {
    if (own === undefined || isGuardedLogin(sys, mount)) return undefined;
    sys.holds.hold(mount, at);
  }
  const isReady = own
    ? typeOf(own) === typeOf(row) && (canMergeInto(own, row) || (sys.isDry && sys.overwrites))
    : sys.isDry;
  if (!isReady)
    return sys.report.fail(
      mount,
      'its contents require the mount; -overwrite re-enables a mount that was disabled here',
    );
  const raw =
    sys.storage !== undefined
      ? new RawStorage(sys.source, `${sys.storage}${table.storage}${textOf(row.get('uuid'))}/`)
      : undefined;
  return { sections, place: { ...sys, mount, raw, uuid: own && textOf(own.get('uuid')) } };
}
