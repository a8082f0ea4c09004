/**
 * The LDAP secrets engine: static roles, dynamic users, and libraries of accounts for check-out. A check-out is called a loan.
 * The background job rotates the bind password (`root`), static roles and library accounts (`lending`), and searches for dynamic
 * users whose leases a failover lost.
 */

import type { Backend } from '../../../model/logical/backend.ts';
import type { Json } from '../../../model/logical/request.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { upkeepJob } from '../../accounts/upkeep.ts';
import { rootDuty } from '../../directory/rotation.ts';
import { configRoutes } from './config.ts';
import { credsRoute } from './dynamic/creds.ts';
import { refreshKept } from './dynamic/kept.ts';
import { searchDuty } from './dynamic/lost-users.ts';
import { roleRoute } from './dynamic/roles.ts';
import { deleteUser, roleToRenew, type User } from './dynamic/user.ts';
import { ldapEvents } from './events.ts';
import { lendingDuty } from './library/accounts.ts';
import { endLoan, type LoanLease, lendingRoutes, timesOfLoan } from './library/loans.ts';
import { setRoute } from './library/sets.ts';
import { ldapRecovery } from './recovery.ts';
import { staticCredRoutes } from './static/creds.ts';
import { staticDuty } from './static/role.ts';
import { staticRoleRoute } from './static/roles.ts';
import { ldapKeys } from './storage-keys.ts';

/** Casts the `internal` data of a lease, which describes either a dynamic user or a checked-out library account. */
function leaseDataOf(internal: Json): User | LoanLease {
  return internal as User | LoanLease;
}

const SERVING: Serving = { inSnapshots: /^(?:(?:static-)?role|config$|library\/[^/]+$)/ };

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
