/** Logins of the members of a GitHub organization. */
import type { Backend } from '../../../model/logical/backend.ts';
import type { Route } from '../../../model/logical/context.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import {
  ifPresent,
  NARROWS,
  RESTRICTS,
  type Restrictions,
  versionsOf,
} from '../../../model/logical/lost-writes.ts';
import { recoverableDocuments } from '../../../model/logical/recovery.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { roleOnlyNarrows, roleOnlyWidens } from '../../../model/policy/widening.ts';
import { CONFIG, configRoute } from './config.ts';
import { loginRoute } from './login.ts';
import { type Mapping, mappingRoutes, policiesIn, TEAMS, USERS } from './mappings.ts';
import { githubRenewal, githubRenewalCheck } from './renewal.ts';

const SERVING: Serving = { inSnapshots: /^(?:map\/|config$)/ };

export const githubRoutes: readonly Route[] = [configRoute, ...mappingRoutes, loginRoute];

/**
 * Reports the lost write as a restriction, which is a write that took access away, unless the lost mapping only grants more than
 * this cluster's. A new mapping can restrict too: its users can log
 * in without it, and its policy may deny.
 */
const restrictions: Restrictions = async (at, rows) => {
  const { lost, here } = await versionsOf<Mapping>(at, rows);
  const [before, after] = [{ policies: policiesIn(here) }, { policies: policiesIn(lost) }];
  if (await roleOnlyWidens(at.tx, before, after)) return [];
  return [(await roleOnlyNarrows(at, before, after)) ? NARROWS : RESTRICTS];
};

const githubKeys: KeyTable = keyTable([
  { keys: CONFIG, class: 'setting', path: 'config', restrictions: ifPresent },
  { keys: TEAMS, class: 'grant', kind: 'team mapping', path: TEAMS, restrictions },
  { keys: USERS, class: 'grant', kind: 'user mapping', path: USERS, restrictions },
]);

export const githubBackend: Backend = {
  name: 'github',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: githubKeys,
  callsPerRequest: true,
  routes: served(SERVING, githubRoutes),
  renewalCheck: githubRenewalCheck,
  renewedTimes: githubRenewal,
  recovery: {
    items: () => [
      recoverableDocuments('team mapping', TEAMS, TEAMS),
      recoverableDocuments('user mapping', USERS, USERS),
    ],
  },
};
