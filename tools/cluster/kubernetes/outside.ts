/**
 * The network around a Kubernetes cluster, with the operator, the load balancer, hosts and DNS. It is a network namespace without a
 * route to the machine's network, and this process moves into it for good. So whatever needs a download has to come first.
 */
import { Resolver } from 'node:dns/promises';
import koffi from 'koffi';
import { must, needCoreDns, needPrograms, needRoot } from '../../need.ts';
import { Daemon } from '../daemon.ts';
import type { Workspace } from '../workspace.ts';

/** Every address of 10.213.0.0/16 is local. */
export const OUTSIDE = {
  /** The source of every connection that names no other. */
  address: '10.213.0.1',
  dns: '10.213.0.53',
  thirdSite: '10.213.0.3',
  /** The only source that may reach a pod directly. The test observes from there. */
  observer: '10.213.0.2',
} as const;

const CLONE_NEWNS = 0x2_0000;
const CLONE_NEWNET = 0x4000_0000;

/** `names` has the address of each name that DNS knows. */
export async function moveOutside(
  workspace: Workspace,
  names: Readonly<Record<string, string>>,
): Promise<void> {
  needRoot('the test gets a network namespace');
  needPrograms('ip', 'mount');
  const coreDns = needCoreDns();
  // This moves only the main thread, which opens every socket and starts every process.
  if (koffi.load(null).func('int unshare(int)')(CLONE_NEWNS | CLONE_NEWNET) !== 0)
    throw new Error(`unshare has failed with errno ${koffi.errno()}`);
  must('mount', ['--make-rslave', '/']);
  const resolver = workspace.write('outside-resolv.conf', `nameserver ${OUTSIDE.dns}\n`);
  must('mount', ['--no-mtab', '--bind', resolver, '/etc/resolv.conf']);
  // MinIO listens only on an address that an interface lists.
  const addresses = [OUTSIDE.address, OUTSIDE.thirdSite].map((one) => `address add ${one}/16 dev lo\n`);
  must('ip', ['-batch', '-'], `link set lo up\n${addresses.join('')}`);

  const records = Object.entries(names).map(([name, address]) => `${name}. 30 A ${address}\n`);
  const zone = workspace.write('outside.zone', `. 30 SOA . . 1 30 30 30 30\n${records.join('')}`);
  // A host without resolv.conf asks 127.0.0.1.
  const settings = workspace.write('outside.coredns', `. {\nbind 127.0.0.1 ${OUTSIDE.dns}\nfile ${zone}\n}`);
  const client = new Resolver();
  client.setServers([OUTSIDE.dns]);
  await new Daemon(workspace, [coreDns, '-conf', settings]).start(() => client.resolveSoa('.'));
}
