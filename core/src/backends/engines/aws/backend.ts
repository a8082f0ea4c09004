/** The AWS secrets engine: IAM users that are deleted with their leases, STS credentials, and rotated access keys. */
import type { Backend } from '../../../model/logical/backend.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { alwaysRestricts } from '../../../model/logical/lost-writes.ts';
import type { EventSource } from '../../../model/logical/mount-events.ts';
import { asLastWritten, type Recovery, recoverableDocuments } from '../../../model/logical/recovery.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { ROOT_KEY, type RootKey } from '../../accounts/aws-root-key.ts';
import { AWS_EVENTS, reporting } from '../../accounts/events.ts';
import { exclusively } from '../../accounts/locks.ts';
import {
  ACCOUNT_RECOVERY,
  accountHolders,
  asLastConfigured,
  withLastAccount,
} from '../../accounts/recovery.ts';
import { agendaRows, dynamicUserRows, rootKeyRow, seedRow } from '../../accounts/storage-keys.ts';
import { type Duty, upkeepJob } from '../../accounts/upkeep.ts';
import { KEPT, refreshKept, SETTINGS, type Settings } from './account.ts';
import { configRoute, maintainRoot, rotateRootRoute } from './config.ts';
import { credsRoutes } from './creds.ts';
import { userLeases } from './iam-user.ts';
import { LEASE_TIMES, leaseConfigRoute } from './lease-config.ts';
import { SEARCH, searchLostUsers } from './lost-users.ts';
import { rolePutBack, rootPutBack, staticRolePutBack } from './put-back.ts';
import { ROLES } from './role.ts';
import { roleRoutes } from './roles.ts';
import { getStaticRole, RETIRED, STATIC_KEYS, STATIC_ROLES } from './static-role.ts';
import { staticRoutes } from './static-roles.ts';
import { deleteRetired, maintainStatic } from './static-rotation.ts';

/**
 * The background tasks, by kind: rotating the root access key, searching for IAM users whose leases a failover lost, rotating the
 * keys of static roles, and deleting the keys of deleted ("retired") static roles.
 */
const DUTIES: Readonly<Record<string, Duty>> = {
  root: { prefix: 'root/', run: maintainRoot },
  search: {
    prefix: 'search/',
    runsOnSecondary: true,
    run: (external, _name, mount) => exclusively(external, SEARCH, () => searchLostUsers(external, mount)),
  },
  static: {
    prefix: STATIC_ROLES,
    run: (external, name) =>
      exclusively(external, `static/${name}`, () => maintainStatic(external, name)).catch(
        reporting(external, AWS_EVENTS.event('rotate-fail', name)),
      ),
  },
  retired: { prefix: RETIRED, run: deleteRetired },
};

const SERVING: Serving = { inSnapshots: /^(?:(?:static-)?roles|config\/(?:root|lease)$)/ };

const { types, event } = AWS_EVENTS;

/** The events that the AWS secrets engine publishes. They are derived from committed writes to its storage entries. */
const awsEvents: EventSource = {
  types,
  eventsOf(write) {
    const { key, change } = write;
    if (key.startsWith(STATIC_ROLES)) return [event(`static-role-${change}`, key.slice(STATIC_ROLES.length))];
    if (change === 'delete') return [];
    if (key.startsWith(STATIC_KEYS)) return [event('rotate', key.slice(STATIC_KEYS.length))];
    // Among a rotation's writes, only the one that stores the new key has the previous one.
    return key === ROOT_KEY && write.document<RootKey>().previous ? [event('rotate-root')] : [];
  },
  secretsOf: () => ({
    folder: 'static-creds/',
    areas: [STATIC_KEYS],
    eventOf: async (name) => event('rotate', name),
  }),
};

/**
 * Recovery of the AWS secrets engine's roles, static roles and whole mounts from a snapshot. Deleting a static role also deleted
 * its access key in AWS, so the background job creates a new one. `accounts` lists the IAM users of the static roles, which only
 * one mount may manage.
 */
const awsRecovery: Recovery = {
  ...ACCOUNT_RECOVERY,
  items: () => [
    recoverableDocuments('role', ROLES, 'roles/', { rules: [rolePutBack] }),
    accountHolders({ kind: 'static-role', folder: 'static-roles/', stored: STATIC_ROLES, task: 'static' }, [
      staticRolePutBack,
    ]),
  ],
  async accounts(view) {
    const roles = await Promise.all((await view.list(STATIC_ROLES)).map((name) => getStaticRole(view, name)));
    return roles.flatMap((role) => role?.userId ?? []);
  },
};

const recoverSettings = withLastAccount<Settings>(
  ({ region, iamEndpoint, stsEndpoint, stsRegion, stsFallbacks }) => [
    region,
    iamEndpoint,
    stsEndpoint,
    stsRegion,
    stsFallbacks,
  ],
);

const awsKeys: KeyTable = keyTable([
  { keys: SETTINGS, class: 'setting', putBack: [rootPutBack], recover: recoverSettings, restore: 'omit' },
  rootKeyRow(SETTINGS, rootPutBack),
  { keys: LEASE_TIMES, class: 'setting', path: 'config/lease', restrictions: alwaysRestricts },
  { keys: ROLES, class: 'grant', putBack: [rolePutBack] },
  {
    keys: STATIC_ROLES,
    class: 'grant',
    putBack: [staticRolePutBack],
    recover: asLastConfigured,
    restore: 'omit',
  },
  {
    keys: STATIC_KEYS,
    class: 'credential',
    putBack: [staticRolePutBack],
    recover: asLastWritten,
    restore: 'omit',
  },
  { keys: RETIRED, class: 'index', path: 'roles', recover: asLastWritten },
  { keys: SEARCH, class: 'index', path: 'roles' },
  seedRow('roles'),
  ...dynamicUserRows('roles', KEPT),
  ...agendaRows('roles'),
]);

export const awsBackend: Backend = {
  name: 'aws',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: awsKeys,
  events: awsEvents,
  callsPerRequest: true,
  routes: served(SERVING, [
    configRoute,
    leaseConfigRoute,
    rotateRootRoute,
    ...roleRoutes,
    ...credsRoutes,
    ...staticRoutes,
  ]),
  jobs: [upkeepJob({ engine: 'aws', duties: DUTIES, before: refreshKept })],
  secrets: userLeases,
  recovery: awsRecovery,
};
