/**
 * The production shape with one or both sites in pods, from the image's recipe and HashiCorp's Helm chart. The sites have the same pod
 * names in two namespaces. Each other, HAProxy and the operator reach them only at their addresses.
 */
import { needPrograms } from '../../need.ts';
import { holdfastImage, type ImageFile } from '../kubernetes/images.ts';
import { Kubernetes, needCluster } from '../kubernetes/kubernetes.ts';
import { OUTSIDE } from '../kubernetes/outside.ts';
import { loadBalancerIp } from '../kubernetes/pod-network.ts';
import type { Network, ProductionOptions } from '../production.ts';
import type { Cleanup } from '../workspace.ts';
import { PodSite } from './pods.ts';
import { needThirdSite, ThirdSite } from './third-site.ts';

export type KubernetesShape = {
  /** The site that runs on hosts; none by default. */
  readonly onHosts?: (typeof SITES)[number];
  /** The image that the sites start with; this tree's by default. */
  readonly image?: ImageFile;
};

/** The namespace of the clients. */
export const APPS = 'apps';

export const SITES = ['frankfurt', 'dublin'] as const;

/** Does everything that needs a download, which is impossible once the first cluster has started. */
export function needKubernetesShape(): void {
  needCluster();
  needThirdSite();
  needPrograms('haproxy');
  holdfastImage();
}

/** Starts Kubernetes, and returns the options of a deployment on it. `t` has to end its parts in reverse order, as a `Workspace` does. */
export async function onKubernetes(t: Cleanup, shape: KubernetesShape = {}): Promise<ProductionOptions> {
  needKubernetesShape();
  const { onHosts, image = holdfastImage() } = shape;
  const sites = SITES.filter((name) => name !== onHosts).map((name, at) => ({
    name,
    host: `vault.${name}.test`,
    ip: loadBalancerIp(at),
    image: image.name,
  }));
  const kubernetes = await Kubernetes.start(t, {
    namespaces: [...sites.map(({ name }) => name), APPS],
    images: [...new Set([image, holdfastImage()])],
    names: Object.fromEntries(sites.map(({ host, ip }) => [host, ip])),
  });
  return {
    names: SITES,
    network: hostsOutside(1),
    pods: new Map(sites.map((site) => [site.name, new PodSite(kubernetes, site)])),
    thirdSite: new ThirdSite(t, OUTSIDE.thirdSite),
  };
}

/** Hosts that pods can reach. Each deployment beside one Kubernetes has its own `number`. */
export function hostsOutside(number: number): Network {
  return {
    hosts: [1, 2].map((site) => [1, 2, 3].map((node) => `10.213.${number}${site}.${node}`)),
    balancer: OUTSIDE.address,
    publicHost: OUTSIDE.address,
    prepare: () => [],
  };
}
