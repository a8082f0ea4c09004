/** Ensures that only one role or connection manages each password: a rotation by a second would leave the first with a stale one. */

import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Context } from '../../../model/logical/context.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { eachMount } from '../../../model/mounts/walk.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { CONNECTIONS, type Connection, dialectOf, getConnection } from './connection.ts';
import { addressOf } from './external/settings.ts';
import { getStaticRole, STATIC_ROLES, type StaticRole } from './role.ts';

const PORTS = { postgresql: '5432', mysql: '3306', redis: '6379' } as const;

/** Refusal 400 when another static role or another connection of this mount manages the password of the role's user. */
export async function refuseSharedUser(
  view: ReadTx,
  role: StaticRole,
  connection: Connection,
): Promise<void> {
  const neighbours = await onSameServer(view, connection);
  const user = JSON.stringify(role.username);
  const root = neighbours.find((other) => other.name !== connection.name && isRootOf(other, role.username));
  if (root !== undefined && !isRootOf(connection, role.username)) {
    throw badRequest(
      `the database user ${user} is the root user of the connection "${root.name}", which a rotation would lock out`,
    );
  }
  const other = await ownerOf(
    view,
    neighbours,
    role.username,
    (found) => found.name !== role.name && isSameAccount(connection, role, found),
  );
  if (other !== undefined) {
    throw badRequest(
      `the database user ${user} already belongs to the static role "${other.name}": a second role would invalidate its password`,
    );
  }
}

/**
 * Like `refuseSharedUser`, across the other database mounts. The caller may not be allowed to read those, so the error names
 * nothing in them.
 */
export async function refuseUserOfOtherMount(
  { env, tx, mount: own }: Pick<Context, 'env' | 'tx' | 'mount'>,
  role: StaticRole,
  connection: Connection,
): Promise<void> {
  const selection = { order: 'type', value: own.type } as const;
  for await (const mount of eachMount({ read: (work) => work(tx) }, paceOf(env), 'mounts', selection)) {
    if (mount.uuid === own.uuid) continue;
    const view = viewOf(tx, mountPrefix(mount));
    const neighbours = await connectionsTo(view, serversOf(connection));
    const isManaged =
      (!isRootOf(connection, role.username) && neighbours.some((other) => isRootOf(other, role.username))) ||
      (await ownerOf(view, neighbours, role.username, (found) => isSameAccount(connection, role, found)));
    if (isManaged) {
      throw badRequest(
        `the database user ${JSON.stringify(role.username)} already belongs to a static role or connection of another mount: a rotation would invalidate its password`,
      );
    }
  }
}

/** Warns if anything else manages the root password of `connection`. Another connection matters only if this one `rotates`. */
export async function sharedRootWarnings(
  view: ReadTx,
  connection: Connection,
  rotates = true,
): Promise<readonly string[]> {
  const { username = '' } = connection.details;
  if (!isRootOf(connection, username)) return [];
  const others = (await onSameServer(view, connection)).filter(({ name }) => name !== connection.name);
  const role = await ownerOf(view, others, username, () => true);
  return [
    ...others
      .filter((other) => rotates && isRootOf(other, username))
      .map(({ name }) => `The connection "${name}"`),
    ...(role === undefined ? [] : [`The static role "${role.name}"`]),
  ].map(
    (owner) =>
      `${owner} uses the same database user ${JSON.stringify(username)}, and a rotation by either one locks the other out. Give each its own user.`,
  );
}

/** The static roles of any of `connections`. */
export async function staticRolesOf(
  view: ReadTx,
  connections: readonly Connection[],
): Promise<readonly StaticRole[]> {
  const names = new Set(connections.map(({ name }) => name));
  const roles: StaticRole[] = [];
  for (const name of names.size === 0 ? [] : await view.list(STATIC_ROLES)) {
    const role = await getStaticRole(view, name);
    if (role !== undefined && names.has(role.connection)) roles.push(role);
  }
  return roles;
}

async function ownerOf(
  view: ReadTx,
  connections: readonly Connection[],
  username: string,
  counts: (role: StaticRole) => boolean,
): Promise<StaticRole | undefined> {
  return (await staticRolesOf(view, connections)).find((role) => role.username === username && counts(role));
}

/** In MySQL a name is one account for each host, and the statements of a role may name theirs. */
function isSameAccount(connection: Connection, role: StaticRole, other: StaticRole): boolean {
  const [mine = [], theirs = []] = [role, other].map(({ statements }) =>
    dialectOf(connection)?.hostsIn?.(statements),
  );
  return mine.length === 0 || theirs.length === 0 || mine.some((host) => theirs.includes(host));
}

function isRootOf({ details }: Connection, username: string): boolean {
  return username !== '' && details.username === username && !details.self_managed;
}

/**
 * Returns the connections to the same server, including `connection`. Users belong to a server, whichever of its databases a
 * connection opens.
 */
async function onSameServer(view: ReadTx, connection: Connection): Promise<readonly Connection[]> {
  const stored = await connectionsTo(view, serversOf(connection));
  return [connection, ...stored.filter(({ name }) => name !== connection.name)];
}

async function connectionsTo(view: ReadTx, servers: readonly string[]): Promise<readonly Connection[]> {
  const found: Connection[] = [];
  const wanted = new Set(servers);
  for (const name of await view.list(CONNECTIONS)) {
    const other = await getConnection(view, name);
    if (other !== undefined && serversOf(other).some((server) => wanted.has(server))) found.push(other);
  }
  return found;
}

/** Returns the connection's servers as `host:port`. Two names for one server are not recognized. */
export function serversOf(connection: Connection): readonly string[] {
  const { connection_url: url = '', host, port } = connection.details;
  const kind = dialectOf(connection)?.kind;
  if (url === '' && (kind || host)) return [`${host}:${port}`.toLowerCase()];
  if (kind === undefined) return [addressOf(connection)];
  const setting = (name: string) => new RegExp(`(?:^|[\\s?&])${name}\\s*=\\s*'?([^\\s&']+)`).exec(url)?.[1];
  const written = /:\/\/(?:[^/?]*@)?([^/?]*)|(?:tcp[46]?|unix)\((.*)\)\//.exec(url);
  const usualPort = setting('port') ?? PORTS[kind];
  return (setting('host') ?? written?.[1] ?? written?.[2] ?? '')
    .toLowerCase()
    .split(',')
    .map((server) => (/:\d+$/.test(server) ? server : `${server}:${usualPort}`))
    .map((server) => server.replace(/^localhost:/, '127.0.0.1:'));
}
