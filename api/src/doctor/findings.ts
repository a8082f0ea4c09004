/**
 * Everything that a client finds by itself: why a node gave no report, and how the reports differ from each other and from the
 * generated files. What a node finds is in core/src/replication/operations/findings.
 */
import {
  CERTIFICATES,
  CLOCKS,
  FILES,
  finderOf,
  NETWORK,
  NODES,
  PUBLIC_ADDRESS,
  SETTINGS,
  TOKEN,
  type Words,
} from '../checks.ts';
import { stepOf } from '../conditions/condition.ts';
import { conditionOf } from '../conditions/table.ts';
import { counted } from '../counted.ts';
import type { FileState, NodeCheck } from './report.ts';

type Cause = { cause: string };
/** `usual` is the value of most nodes, which are `example` and `others` more. */
type Disagreement = { name: string; value: string; usual: string; example: string; others: number };
type HostFile = { name: string; path: string; state: FileState; directory: string };

const PATHS_SHOWN_MAX = 5;
const PASS_NODES = 'Pass its API address with -nodes, or run the doctor on that node.';
const DRY_RUN = 'holdfast operator deploy generate -dry-run deployment.hcl';
const END_SPLIT_BRAIN = `${stepOf(conditionOf('split-brain', { former: 'the cluster with the lower epoch' })).text} "holdfast operator dr status -brief" has the command.`;

export const finding = finderOf({
  left: NODES.unknown(() => ({
    reason: 'The node is outside this replication set, so no token was sent.',
    remedy: 'Read its status.',
  })),
  unconfirmed: NODES.unknown(() => ({
    reason: 'No replication link has confirmed this address, so no token was sent.',
    remedy: `Start and unseal that cluster. ${PASS_NODES}`,
  })),
  unverified: NODES.unknown(() => ({
    reason: 'The address cannot be verified without TLS, or with -tls-skip-verify, so no token was sent.',
    remedy: `Use TLS and -ca-cert. ${PASS_NODES}`,
  })),
  sealed: NODES.unknown(() => ({
    reason: 'The node is sealed, or has not joined its cluster.',
    remedy: 'Unseal it. With an auto seal, "holdfast status" there gives the cause.',
  })),
  'other-cluster': NODES.unknown(() => ({
    reason: 'The address leads to no cluster of this deployment, so no token was sent.',
    remedy: 'Correct api_addr of the node, or its DNS record.',
  })),
  'other-node': NODES.unknown(() => ({
    reason: 'Another node responds in its place, so the address may be that of a load balancer.',
    remedy: 'Pass its own API address with -nodes.',
  })),
  'local-token': NODES.unknown(() => ({
    reason: 'Your token is not valid on this cluster, so it was not sent there.',
    remedy: 'Use the on-call token, or add -on-call-token.',
  })),
  'no-response': NODES.unknown(({ cause }: Cause) => ({
    reason: `The address does not respond: ${cause}.`,
    remedy: 'Start the node, or open its API port to this machine.',
  })),
  'no-report': NODES.unknown(({ cause }: Cause) => ({
    reason: `The node gave no report: ${cause}.`,
    remedy: 'Run "holdfast status" there, and read its log.',
  })),
  'certificate-unverified': CERTIFICATES.unknown(refusedCertificate),
  'certificate-expired': CERTIFICATES.stop(refusedCertificate),
  'token-refused': TOKEN.unknown(() => ({
    reason: 'The node refuses the token.',
    remedy:
      'It must be valid on that cluster, with update and sudo on sys/replication/dr/doctor/*. Check that replication has caught up.',
  })),

  'split-brain': NODES.stop(() => ({
    code: 'split-brain',
    reason: 'Split brain: several clusters serve as the primary.',
    remedy: END_SPLIT_BRAIN,
  })),
  'unreported-primary': NODES.stop(({ newest, rivals }: { newest: string; rivals: readonly string[] }) => ({
    code: 'split-brain',
    reason: `Split brain: ${newest} serves now.${rivals.map((rival) => ` ${rival} also accepts writes: keep clients away from it.`).join('')}`,
    remedy: END_SPLIT_BRAIN,
  })),
  'no-active-node': NODES.warn(() => ({
    code: 'no-active-node',
    reason: 'The cluster has no active node.',
    remedy: 'Run the doctor again after the election. If this persists, "holdfast status" gives the cause.',
  })),
  'no-primary': NODES.warn(() => ({
    code: 'primary-down',
    reason: 'No cluster serves as the primary.',
    remedy: 'Promote a secondary, or rejoin this one to its primary.',
  })),
  'setting-differs': SETTINGS.warn(({ name, value, usual, example, others }: Disagreement) => ({
    subject: name,
    reason: `It is ${value} here, but ${usual} on ${example}${others > 0 ? ` and ${counted(others, 'other node')}` : ''}.`,
    remedy:
      name === 'version'
        ? 'Finish the upgrade, the DR secondary first.'
        : 'Make the configurations agree, here or on the others. Reload or restart the changed nodes one at a time.',
  })),
  'clock-skewed': CLOCKS.warn(
    ({ skewMs, isAhead, other }: { skewMs: number; isAhead: boolean; other: string }) => ({
      reason: `The clock is at least ${Math.floor(skewMs / 1000)} s ${isAhead ? 'ahead of' : 'behind'} that of ${other}.`,
      remedy: 'Synchronize all hosts with the same NTP source.',
    }),
  ),
  'route-untried': NETWORK.unknown(({ address, cluster }: { address: string; cluster: string }) => ({
    subject: address,
    reason: `The node has not learned this address of ${cluster}, so the route was not tried.`,
    remedy: 'Check cluster_addr there, and run the doctor again once the clusters are connected.',
  })),
  'public-address-unread': PUBLIC_ADDRESS.warn(({ problem }: { problem: NodeCheck }) => ({
    reason: problem.reason,
    remedy: 'Check the DNS record, the load balancer and the certificate of public_addr.',
  })),
  'public-address-elsewhere': PUBLIC_ADDRESS.warn(() => ({
    reason: 'public_addr does not lead to the primary.',
    remedy: 'Correct its DNS record, or the health check of the load balancer.',
  })),

  'host-undescribed': FILES.warn(() => ({
    reason: 'The description does not have this host.',
    remedy: 'Add it, or remove the node.',
  })),
  'host-without-files': FILES.warn(() => ({
    reason: 'No files were generated for this host.',
    remedy: `Run "${DRY_RUN}".`,
  })),
  'host-absent': FILES.warn(({ site }: { site: string }) => ({
    reason: `The description has this host in ${site}, but no such node was found.`,
    remedy:
      'Copy its files, run install.sh and "systemctl enable --now holdfast" there, or remove it from the description.',
  })),
  'description-refused': FILES.warn(({ problem }: { problem: string }) => ({
    reason: `The files cannot be generated: ${problem}.`,
    remedy: `Run "${DRY_RUN}".`,
  })),
  'files-outdated': FILES.warn(({ paths }: { paths: readonly string[] }) => {
    const more = paths.length - PATHS_SHOWN_MAX;
    return {
      reason: `Generating the files again would change ${paths.slice(0, PATHS_SHOWN_MAX).join(', ')}${more > 0 ? ` and ${more} more` : ''}.`,
      remedy: `See the changes with "${DRY_RUN}". Then generate the files, and copy them to the hosts.`,
    };
  }),
  'file-not-copied': FILES.warn((file: HostFile) => ({
    ...wrongFile(file),
    remedy: `Copy nodes/HOST/* and secrets/nodes/HOST/* to ${file.directory} on the host, and run "sh ${file.directory}/install.sh" there.`,
  })),
  'file-not-installed': FILES.warn((file: HostFile & { isCopied: boolean }) => ({
    ...wrongFile(file),
    remedy: `On the host, run "sh ${file.directory}/install.sh"${file.isCopied ? '' : ' after copying nodes/HOST/*'}.`,
  })),
  'file-awaits-restart': FILES.warn(({ name, path }: Pick<HostFile, 'name' | 'path'>) => ({
    subject: name,
    reason: `${path} has changed since the server started.`,
    remedy: 'Run "systemctl restart holdfast", on one node at a time.',
  })),
});

function refusedCertificate({ cause }: Cause): Words {
  return {
    reason: `The certificate cannot be verified, so no token was sent: ${cause}.`,
    remedy: 'Install a valid certificate for this name and send SIGHUP, or add its CA to -ca-cert.',
  };
}

function wrongFile({ name, path, state }: HostFile) {
  return {
    subject: name,
    reason: `${path} ${state === 'missing' ? 'is missing' : 'differs from the generated file'}.`,
  };
}
