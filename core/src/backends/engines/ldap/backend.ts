/**
 * The LDAP secrets engine: static roles, dynamic users, and libraries of accounts for check-out. A check-out is called a loan.
 * The background job rotates the bind password (`root`), static roles and library accounts (`lending`), and searches for dynamic
 * users whose leases a failover lost.
 */
import type { Backend } from '../../../model/logical/backend.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import type { EventSource } from '../../../model/logical/mount-events.ts';
import {
  asLastStored,
  type RecoverKey,
  type Recovery,
  recoverableDocuments,
} from '../../../model/logical/recovery.ts';
import type { Json } from '../../../model/logical/request.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { parseJsonEntry, putJson } from '../../../storage/barrier/json-entry.ts';
import { LDAP_EVENTS } from '../../accounts/events.ts';
import { isRotation } from '../../accounts/password.ts';
import { ACCOUNT_RECOVERY, accountHolders } from '../../accounts/recovery.ts';
import { dynamicUserRows, staticRoleRows } from '../../accounts/storage-keys.ts';
import { upkeepJob } from '../../accounts/upkeep.ts';
import { getConnection } from '../../directory/connection.ts';
import { rootDuty } from '../../directory/rotation.ts';
import { connectionRows } from '../../directory/storage-keys.ts';
import { configRoutes } from './config.ts';
import { credsRoute } from './dynamic/creds.ts';
import { KEPT, refreshKept } from './dynamic/kept.ts';
import { searchDuty } from './dynamic/lost-users.ts';
import { ROLES } from './dynamic/role.ts';
import { roleRoute } from './dynamic/roles.ts';
import { deleteUser, roleToRenew, type User } from './dynamic/user.ts';
import { ACCOUNTS, type Account, lendingDuty } from './library/accounts.ts';
import { endLoan, type LoanLease, lendingRoutes, timesOfLoan } from './library/loans.ts';
import { SETS, setRoute } from './library/sets.ts';
import { MANAGED } from './managed.ts';
import { librarySetPutBack, staticRolePutBack } from './put-back.ts';
import { staticCredRoutes } from './static/creds.ts';
import { STATIC_ROLES, staticDuty } from './static/role.ts';
import { staticRoleRoute } from './static/roles.ts';

/** Casts the `internal` data of a lease, which describes either a dynamic user or a checked-out library account. */
function leaseDataOf(internal: Json): User | LoanLease {
  return internal as User | LoanLease;
}

const SERVING: Serving = { inSnapshots: /^(?:(?:static-)?role|config$|library\/[^/]+$)/ };

const { types, event } = LDAP_EVENTS;
const ENTRY = /^(static-role|library-account|password\/root|password\/static)\/(.+)$/s;

/** The events that the LDAP secrets engine publishes. They are derived from committed writes to its storage entries. */
const ldapEvents: EventSource = {
  types,
  eventsOf(write) {
    const [, kind, name = ''] = ENTRY.exec(write.key) ?? [];
    if (kind === 'static-role') return [event(`static-role-${write.change}`, name)];
    if (kind === undefined || write.change === 'delete') return [];
    if (kind === 'library-account') {
      const account = write.document<Account>();
      const set = name.slice(0, name.lastIndexOf('/'));
      const details = { name: set, service_account_name: account.name };
      return account.kind === 'ready' ? [event('check-in', set, details)] : [];
    }
    if (!isRotation(write.document())) return [];
    return [kind === 'password/root' ? event('root-rotate') : event('rotate', name)];
  },
  secretsOf: () => ({
    folder: 'static-cred/',
    areas: ['password/static/'],
    eventOf: async (name) => event('rotate', name),
  }),
};

// Recovery of the LDAP secrets engine's roles, static roles and whole mounts from a snapshot. A static role keeps its newer
// password. `accounts` lists the managed directory accounts, which only one mount may manage.

/**
 * Recovers a library account without its check-out or password, and marks it for rotation: a borrower may know the snapshot's
 * password.
 */
const recoverAccount: RecoverKey = ({ view }, key, value) =>
  value &&
  putJson(view, key, { name: parseJsonEntry<Account>(value).name, kind: 'rotating' } satisfies Account);

const ldapRecovery: Recovery = {
  ...ACCOUNT_RECOVERY,
  items: () => [
    recoverableDocuments('role', ROLES, 'role/'),
    accountHolders({ kind: 'static-role', folder: STATIC_ROLES, stored: STATIC_ROLES, task: 'static' }, [
      staticRolePutBack,
    ]),
  ],
  async accounts(view) {
    const url = (await getConnection(view))?.settings.url;
    return (await view.list(MANAGED)).map((id) => `${id}@${url}`);
  },
};

const ldapKeys: KeyTable = keyTable([
  ...connectionRows('rotate-root'),
  { keys: ROLES, class: 'grant', path: 'role/', withMount: true },
  ...staticRoleRows(STATIC_ROLES, staticRolePutBack),
  { keys: SETS, class: 'grant', putBack: [librarySetPutBack] },
  {
    keys: ACCOUNTS,
    class: 'credential',
    restore: 'omit',
    kind: 'check-out',
    path: 'library',
    staysLost:
      'A promotion rotates the passwords of all available accounts: their borrowers check out again.',
    recover: recoverAccount,
  },
  { keys: MANAGED, class: 'index', path: 'config' },
  ...dynamicUserRows('config', KEPT),
  { keys: 'left-user/', class: 'index', path: 'creds', isLocal: true, recover: asLastStored },
]);

export const ldapBackend: Backend = {
  name: 'ldap',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: ldapKeys,
  events: ldapEvents,
  tracksRestores: true,
  callsPerRequest: true,
  routes: served(SERVING, [
    ...configRoutes,
    staticRoleRoute,
    ...staticCredRoutes,
    roleRoute,
    credsRoute,
    setRoute,
    ...lendingRoutes,
  ]),
  jobs: [
    upkeepJob({
      engine: 'ldap',
      duties: { root: rootDuty, search: searchDuty, static: staticDuty, lending: lendingDuty },
      before: refreshKept,
    }),
  ],
  secrets: {
    revoke(internal, external) {
      const secret = leaseDataOf(internal);
      return secret.kind === 'user' ? deleteUser(external, secret) : endLoan(external, secret);
    },
    isLoan: (internal) => leaseDataOf(internal).kind !== 'user',
    serialOf(internal) {
      const secret = leaseDataOf(internal);
      return secret.kind === 'user' ? secret : undefined;
    },
    times(internal, view) {
      const secret = leaseDataOf(internal);
      return secret.kind === 'user' ? roleToRenew(view, secret) : timesOfLoan(view, secret);
    },
  },
  recovery: ldapRecovery,
};

/** The former name of the engine. Its mounts have the endpoints of ldap. */
export const openldapBackend: Backend = { ...ldapBackend, name: 'openldap', routes: [] };
