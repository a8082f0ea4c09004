/** etcd's command line. */
import { memberFlags, WAL_FILES } from '../../storage/etcd/flags.ts';
import { LEARNERS_MAX } from './plan.ts';
import { SOCKETS } from './sockets.ts';
import { minorOf } from './versions.ts';

export type Launch = {
  readonly data: string;
  readonly peerUrl: string;
  /**
   * `found` creates a cluster and `join` enters one. Both matter only while etcd has no data. `force` makes it the only member of
   * its cluster.
   */
  readonly mode: 'found' | 'join' | 'force';
  /** Peer URLs of the other members. */
  readonly others: readonly string[];
};

export function etcdFlags(version: string, launch: Launch, performanceMultiplier = 1): readonly string[] {
  const minor = minorOf(version);
  const nameOf = (url: string) => url.replace('unix://', '').replace(':', '-');
  const scaled = (flag: string) =>
    flag.replace(
      /^(--(?:heartbeat-interval|election-timeout|backend-batch-interval)=)(\d+)/,
      (_, name, ms) => `${name}${ms * performanceMultiplier}`,
    );
  return [
    `--data-dir=${launch.data}`,
    `--name=${nameOf(launch.peerUrl)}`,
    `--listen-peer-urls=unix://${SOCKETS.peer}`,
    `--listen-client-urls=unix://${SOCKETS.client}`,
    `--advertise-client-urls=unix://${SOCKETS.client}`,
    `--initial-advertise-peer-urls=${launch.peerUrl}`,
    `--initial-cluster=${[launch.peerUrl, ...launch.others].map((url) => `${nameOf(url)}=${url}`).join(',')}`,
    `--initial-cluster-state=${launch.mode === 'join' ? 'existing' : 'new'}`,
    ...(launch.mode === 'force' ? ['--force-new-cluster'] : []),
    ...memberFlags().map(scaled),
    // The server's own reconciler checks the quorum before each membership change. etcd's check refuses even a learner while any
    // voter is down.
    '--strict-reconfig-check=false',
    '--enable-grpc-gateway=false',
    `--max-wals=${WAL_FILES}`,
    '--logger=zap',
    '--log-outputs=stderr',
    '--log-level=warn',
    // The default since 3.5: the older free list is slow in a large database.
    ...(minor === 4 ? ['--experimental-backend-bbolt-freelist-type=map'] : []),
    ...(minor >= 6 ? [`--max-learners=${LEARNERS_MAX}`] : []),
  ];
}
