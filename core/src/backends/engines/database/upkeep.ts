/**
 * The background job of the database secrets engine. It rotates the passwords of root users and static roles, and searches for
 * dynamic users whose leases a failover lost. Before each step it updates this cluster's local copies of connections, and closes
 * unused plugin instances.
 */

import type { BackendJob } from '../../../model/logical/backend.ts';
import { exclusively } from '../../accounts/locks.ts';
import { type Duty, upkeepJob } from '../../accounts/upkeep.ts';
import { rootAccount, storedPassword } from './account.ts';
import { CONNECTIONS, connectionFor, getConnection } from './connection.ts';
import { releaseUnused } from './external/session.ts';
import { refreshKept } from './kept.ts';
import { searchLostUsers } from './lost-users.ts';
import { accountOf, getStaticRole, STATIC_ROLES } from './role.ts';
import { maintainPassword } from './rotation.ts';

const DUTIES: Readonly<Record<string, Duty>> = {
  root: {
    prefix: CONNECTIONS,
    async run(external, name) {
      const connection = await external.read((view) => getConnection(view, name));
      if (connection === undefined) return undefined;
      const root = rootAccount(connection);
      const isScheduled =
        !connection.isScheduleDisabled && (await storedPassword(external, root)).current !== '';
      return maintainPassword(external, root, isScheduled ? connection.schedule : undefined);
    },
  },
  search: {
    runsOnSecondary: true,
    prefix: CONNECTIONS,
    async run(external, name, mount) {
      const connection = await external.read((view) => getConnection(view, name));
      return (
        connection &&
        exclusively(external, `search/${name}`, () => searchLostUsers(external, mount, connection))
      );
    },
  },
  static: {
    prefix: STATIC_ROLES,
    async run(external, name) {
      const role = await external.read((view) => getStaticRole(view, name));
      return (
        role &&
        maintainPassword(
          external,
          accountOf(role, await external.read((view) => connectionFor(view, role))),
          role.schedule,
        )
      );
    },
  },
};

export const upkeep: BackendJob = upkeepJob({
  engine: 'database',
  duties: DUTIES,
  async before(external) {
    await refreshKept(external);
    await releaseUnused(external);
  },
});
