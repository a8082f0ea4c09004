/**
 * The network of the pods. Each namespace has a subnet, and is like a Kubernetes cluster of its own: from another namespace and from
 * outside, its pods can be reached only through a load balancer.
 */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { must } from '../../need.ts';
import { CLUSTER_IPS } from './api-server.ts';
import { OUTSIDE } from './outside.ts';
import type { Worker } from './worker.ts';

export const POD_IPS = '10.244.0.0/16';
const LOAD_BALANCER_IPS = '10.215.0.0/24';

/** The address of a service of the type LoadBalancer. */
export function loadBalancerIp(index: number): string {
  return LOAD_BALANCER_IPS.replace('0/24', `${index + 1}`);
}

/** Writes the settings and the plugins of CNI into `folder`. `plugins` has those of the CNI project. */
export function layPodNetwork(
  { enter: [program = '', ...enter] }: Worker,
  folder: string,
  plugins: string,
  namespaces: readonly string[],
): void {
  const subnets = namespaces.map((_, at) => POD_IPS.replace('0.0/16', `${at}.0/24`));
  mkdirSync(folder);
  for (const name of ['ptp', 'loopback']) symlinkSync(join(plugins, name), join(folder, name));
  const cases = namespaces.map((name, at) => `*"K8S_POD_NAMESPACE=${name};"*) subnet=${subnets[at]} ;;`);
  const allocator = `#!/bin/sh
case "$CNI_ARGS;" in
${cases.join('\n')}
esac
sed "s|SUBNET|$subnet|" | ${plugins}/host-local
`;
  writeFileSync(join(folder, 'by-namespace'), allocator, { mode: 0o755 });
  const ipam = { type: 'by-namespace', ranges: [[{ subnet: 'SUBNET' }]], routes: [{ dst: '0.0.0.0/0' }] };
  const network = { cniVersion: '1.0.0', name: 'pods', plugins: [{ type: 'ptp', ipam }] };
  writeFileSync(join(folder, 'pods.conflist'), JSON.stringify(network));

  const rules = `table ip namespaces {
  chain forward {
    type filter hook forward priority 0
    ct direction reply accept
    ct original ip daddr ${LOAD_BALANCER_IPS} ct status dnat accept
    ip saddr ${OUTSIDE.observer} ip daddr ${POD_IPS} accept
    ${subnets.map((subnet) => `ip saddr ${subnet} ip daddr ${subnet} accept`).join('\n')}
    ip daddr { ${POD_IPS}, ${CLUSTER_IPS}, ${LOAD_BALANCER_IPS} } drop
  }
}
`;
  must(program, [...enter, 'nft', '-f', '-'], rules);
  must(program, [...enter, 'ip', 'route', 'add', 'unreachable', POD_IPS]);
}
