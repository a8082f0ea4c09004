/**
 * Lost connections and roles. The database has the password that was set last, by either cluster, so the newer one stays.
 * The engine checks a password that comes back against the database, as it does after every failover.
 */

import { AT_ONCE, setPlan, type Task } from '../../accounts/agenda.ts';
import { deletePassword, getPassword, type Password, putPassword } from '../../accounts/password.ts';
import { ensureSeed } from '../../accounts/seed.ts';
import { parseJsonEntry } from '../../barrier/json-entry.ts';
import type { Bytes } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import {
  bookkeeping,
  copyRows,
  grantingRows,
  type LostRows,
  type LostRule,
  type Mending,
  onlyRow,
  type PutBack,
  type PutBackPlan,
} from '../../logical/lost-writes.ts';
import {
  CONNECTIONS,
  type Connection,
  getConnection,
  putConnection,
  retireConnection,
} from './connection.ts';
import { getRole, getStaticRole, ROLES, refuseNamesake, STATIC_ROLES, type StaticRole } from './role.ts';
import { refuseSharedUser } from './shared-users.ts';

/** A connection or a static role: a document, and the password of its user. */
type Holder = {
  readonly kind: string;
  readonly task: 'root' | 'static';
  readonly stored: string;
  readonly path: string;
  readonly rotationPath: string;
  /** Prepares for the lost document, or deletes what there is. True when it names another user than the one here. */
  readonly replace: (at: Mending, name: string, lost: Bytes | undefined) => Promise<boolean>;
};

const SEED = 'seed';

export const databasePutBack: readonly LostRule[] = [
  {
    ...grantingRows('role', ROLES, 'roles/'),
    withMount: true,
    async plan(at, rows) {
      const copy = await copyRows(at, rows);
      const [key, lost] = onlyRow(rows);
      const apply = async () => {
        if (lost !== undefined) refuseNamesake(await getStaticRole(at.view, key.slice(ROLES.length)));
        await copy.apply();
      };
      return { ...copy, apply };
    },
  },
  withPassword({
    kind: 'connection',
    task: 'root',
    stored: CONNECTIONS,
    path: 'config/',
    rotationPath: 'rotate-root/',
    replace: replaceConnection,
  }),
  withPassword({
    kind: 'static-role',
    task: 'static',
    stored: STATIC_ROLES,
    path: 'static-roles/',
    rotationPath: 'rotate-role/',
    replace: replaceStaticRole,
  }),
  bookkeeping(/^(?:series|user|left-user|kept)\//, 'creds'),
  bookkeeping(/^(?:(?:plan|due|retired|findings|secondary)\/|seed$|planned-epoch$)/, 'config'),
];

function withPassword(holder: Holder): PutBack {
  const { kind, task, stored, path, rotationPath } = holder;
  const nameOf = (key: string) => {
    const prefix = [stored, `password/${task}/`].find((one) => key.startsWith(one));
    return prefix && key.slice(prefix.length);
  };
  const nameIn = (rows: LostRows) => nameOf(onlyRow(rows)[0]) ?? '';
  return {
    kind,
    needs: [SEED],
    withMount: true,
    pathOf(key) {
      const name = nameOf(key);
      return name && path + name;
    },
    locate: async (_at, rows) => (rows.has(stored + nameIn(rows)) ? path : rotationPath) + nameIn(rows),
    plan: (at, rows) => planOf(at, rows, holder, nameIn(rows)),
    otherwise: 'These are passwords of connections or static roles that this cluster has deleted.',
    restrictions: async ({ view }, rows) =>
      rows.has(stored + nameIn(rows)) && (await view.get(stored + nameIn(rows))) !== undefined ? [{}] : [],
  };
}

async function planOf(
  at: Mending,
  rows: LostRows,
  holder: Holder,
  name: string,
): Promise<PutBackPlan | undefined> {
  const { view } = at;
  const key = holder.stored + name;
  const task: Task = `${holder.task}/${name}`;
  const row = rows.get(`password/${task}`);
  const lost = row && parseJsonEntry<Password>(row);
  const here = await getPassword(view, task);
  const isNewer =
    lost !== undefined &&
    lost.current !== here?.current &&
    (!at.touched.has(`password/${task}`) || lost.time > (here?.time ?? 0));
  const takePassword = async (isDue: boolean) => {
    if (lost !== undefined && isDue) putPassword(view, task, { ...lost, epoch: '' });
    await setPlan(view, task, AT_ONCE);
  };
  if (!rows.has(key)) {
    if ((await view.get(key)) === undefined) return undefined;
    return { action: 'write', state: isNewer ? 'ready' : 'same', apply: () => takePassword(true) };
  }
  const document = rows.get(key);
  const copy = await copyRows({ view, untouched: !at.touched.has(key) }, new Map([[key, document]]));
  return {
    ...copy,
    ...(copy.state === 'same' && document !== undefined && isNewer && { state: 'ready' }),
    async apply() {
      const isOtherUser = await holder.replace(at, name, document);
      await copy.apply();
      if (document === undefined) return;
      if (lost === undefined && here === undefined)
        throw badRequest(
          'this cluster has deleted it with its password, which the stranded set lacks: write it again',
        );
      await takePassword(isNewer || isOtherUser || here === undefined);
    },
  };
}

async function replaceConnection(
  { view, env, related }: Mending,
  name: string,
  stored: Bytes | undefined,
): Promise<boolean> {
  const here = await getConnection(view, name);
  if (stored === undefined) {
    if (here !== undefined) await retireConnection(view, here);
    return false;
  }
  // Lost users and passwords derive from the lost seed. One that this cluster has made since is in use.
  const seed = related.get(SEED);
  if (seed !== undefined && (await view.get(SEED)) === undefined) view.put(SEED, seed);
  await ensureSeed(view, env.entropy);
  const lost = parseJsonEntry<Connection>(stored);
  putConnection(view, lost);
  await setPlan(view, `search/${name}`, AT_ONCE);
  return lost.details.username !== here?.details.username;
}

async function replaceStaticRole(
  { view }: Mending,
  name: string,
  stored: Bytes | undefined,
): Promise<boolean> {
  if (stored === undefined) {
    deletePassword(view, `static/${name}`);
    await setPlan(view, `static/${name}`, undefined);
    return false;
  }
  const lost = parseJsonEntry<StaticRole>(stored);
  refuseNamesake(await getRole(view, name));
  const connection = await getConnection(view, lost.connection);
  if (connection === undefined)
    throw badRequest(`this cluster lacks its connection "${lost.connection}": put that back first`);
  await refuseSharedUser(view, lost, connection);
  return lost.username !== (await getStaticRole(view, name))?.username;
}
