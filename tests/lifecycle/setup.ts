/** Builds the deployment of a shape. The seed chooses the seals, the settings, and when the further nodes join. */

import { isAbsolute, join } from 'node:path';
import { startEtcd } from '../../server/src/storage/etcd/testing/etcd-cluster.ts';
import { joinPerformanceSet, staticSeal } from '../../tools/cluster/builder.ts';
import { writeTlsFiles } from '../../tools/cluster/certificates.ts';
import { ClusterNode, type NodeOptions } from '../../tools/cluster/node.ts';
import { PluginDirectory } from '../../tools/cluster/plugin-directory.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import { startDatabase } from '../../tools/cluster/postgresql.ts';
import { install } from '../../tools/cluster/production/install.ts';
import { Deployment as Production } from '../../tools/cluster/production.ts';
import { settled } from '../../tools/cluster/settled.ts';
import { needEtcd, needPlugin } from '../../tools/need.ts';
import { buildOf } from '../chaos/other-build.ts';
import type { World } from '../chaos/world.ts';
import { LAST_RELEASE } from '../release/corrections.ts';
import { bundle } from '../release/program.ts';
import { addChrootListener, setUpChroot } from './chroot.ts';
import { Clients } from './clients.ts';
import { Cluster } from './cluster.ts';
import { Deployment } from './deployment.ts';
import { SUBSCRIBER_POLICY } from './event-caches.ts';
import { followOverFlakyLink } from './flaky-link.ts';
import { migrate } from './migration.ts';
import { bringUp, clusterOf } from './production.ts';
import { setUpRegionalLogin } from './regional-login.ts';
import { Server } from './server.ts';
import type { Shape } from './shapes.ts';
import type { ThirdSite } from './third-site.ts';

const ADMIN = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
/** Up to nine nodes share one machine. At the default timing they would start elections that no step has caused. */
const PATIENT = 'performance_multiplier = 2';

export type Start = {
  readonly shape: Shape;
  readonly secrets: number;
  /** The build under test: a built checkout, or a commit. */
  readonly build: string;
};

/** Starts the databases, and no node. */
export async function prepare(
  world: World,
  folder: string,
  { shape, secrets, build }: Start,
  thirdSite: ThirdSite | undefined,
  hasPlugins: boolean,
): Promise<Deployment> {
  const { authority } = await writeTlsFiles(folder);
  const programOf = (revision: string) => {
    const built = buildOf(world, revision);
    if (shape.production) return install(built.root);
    if (!isAbsolute(revision)) bundle(built);
    return built.program;
  };
  const software = { program: programOf(build), isReleased: false };
  const first = shape.fromRelease ? { program: programOf(LAST_RELEASE), isReleased: true } : software;
  const plugins = hasPlugins
    ? { binary: needPlugin('test-plugin'), directory: new PluginDirectory() }
    : undefined;
  world.after(async () => plugins?.directory[Symbol.dispose]());
  const pluginSetting = plugins ? `\n${plugins.directory.setting}\n` : '';
  const parts = { world, plugins, shape, folder, software, thirdSite, clients: new Clients(shape, secrets) };
  if (shape.production) {
    const description = `config {${pluginSetting}\n  raft { ${PATIENT} }\n}`;
    const production = await Production.create(world, { witness: true, description });
    const primary = clusterOf(production, 0, first);
    const other = clusterOf(production, 1, first);
    return new Deployment({ ...parts, production, primary, other, performance: undefined });
  }
  const env = {
    HOLDFAST_ETCD: process.env['HOLDFAST_ETCD'] ?? needEtcd(),
    HOLDFAST_REQUEST_WORKERS: world.seed % 4 === 0 ? '2' : '1',
  };
  const extraConfig = world.seed % 3 === 0 ? 'disable_performance_standby = false' : '';
  const cluster = async (name: string, type: Shape['storage'], stanzas = ''): Promise<Cluster> => {
    const storage = await startStorage(world, type);
    const options = {
      cluster: name,
      authority,
      storage,
      storageConfig: PATIENT,
      extraConfig,
      ui: false,
      launch: { env },
    };
    return new Cluster({
      name,
      isRaft: type === 'raft',
      seal: (shape.seal ?? world.random.pick(['shamir', 'auto'])) === 'auto' ? staticSeal() : '',
      software: first,
      stanzas: stanzas + pluginSetting,
      async create(id) {
        const node = await ClusterNode.create({ ...options, name: id, folder: join(folder, id) });
        world.after(() => node.retire());
        return new Server(node, shape.namespaces ? await addChrootListener(node) : undefined);
      },
    });
  };
  return new Deployment({
    ...parts,
    primary: await cluster('a', shape.storage, thirdSite?.stanzas),
    other: await cluster('b', shape.storage, thirdSite?.stanzas),
    performance: shape.performance === undefined ? undefined : await cluster('p', 'raft'),
  });
}

export async function setUp(deployment: Deployment): Promise<void> {
  const { primary, performance, clients, shape, world, production } = deployment;
  if (production) return bringUp(deployment, production);
  const onAll = (action: (cluster: Cluster) => Promise<void>) =>
    Promise.all(deployment.clusters().map(action));
  const grow = async (cluster: Cluster): Promise<void> => {
    if (cluster === deployment.other && shape.smallSecondary) return;
    const count = (cluster === performance && shape.performance) || shape.nodes.start;
    if (count > 1 && world.random.chance(0.5)) await cluster.restart();
    while (cluster.servers.length < count) await cluster.join();
    await settled(cluster);
  };
  // A migration is hardest into a whole cluster.
  const joinsAfter = shape.migration ? 'init' : world.random.pick(['init', 'data', 'replication']);
  await onAll((cluster) => cluster.bootstrap());
  if (joinsAfter === 'init') await onAll(grow);
  if (shape.migration === undefined) await clients.populate(await primary.active());
  else await migrate(deployment, shape.migration);
  if (joinsAfter === 'data') await onAll(grow);
  await setUpChroot(deployment);
  await replicate(deployment);
  await setUpRegionalLogin(deployment);
  if (joinsAfter === 'replication') await onAll(grow);
}

async function replicate(deployment: Deployment): Promise<void> {
  const { primary, other, performance } = deployment;
  const server = await primary.active();
  await server.putPolicy('admin', ADMIN);
  if (performance !== undefined) {
    const login = { password: 'life-cycle' };
    await server.must('POST', 'sys/auth/userpass', { type: 'userpass' });
    await server.putPolicy('subscriber', SUBSCRIBER_POLICY);
    await server.must('POST', 'auth/userpass/users/admin', { ...login, policies: 'admin,subscriber' });
    const door = await performance.active();
    await joinPerformanceSet(server, door);
    const { auth } = await door.must('POST', 'auth/userpass/login/admin', login, { token: '' });
    performance.use(primary.keys, auth.client_token);
    await performance.unsealStandbys(door);
    await door.must('POST', 'sys/mounts/own', { type: 'kv', local: true });
    await door.must('POST', 'own/secret', { value: 'own' });
  }
  const batch = { type: 'batch', policies: ['admin'], no_parent: true, ttl: '100h' };
  deployment.batchToken = await server.createToken(batch);
  const door = await other.active();
  await followOverFlakyLink(server, door, other.name);
  other.use(primary.keys, primary.token);
  other.drToken = deployment.batchToken;
  await other.unsealStandbys(door);
}

async function startStorage(
  world: World,
  type: Shape['storage'],
): Promise<NonNullable<NodeOptions['storage']>> {
  if (type === 'raft') return type;
  if (type === 'postgresql') {
    const database = await startDatabase(world);
    return { postgresql: database.url() };
  }
  const address = `http://127.0.0.1:${await freePort()}`;
  const etcd = await startEtcd(needEtcd(), 1, [`--listen-client-urls=unix://client:0,${address}`]);
  world.after(() => etcd.stop());
  return { etcd: address };
}
