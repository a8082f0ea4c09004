/** The deployments that a run can start from. Each has a primary and a DR secondary. */
import type { STORES } from '../../tools/cluster/bucket.ts';
import type { SourceName } from '../proof/convert/source.ts';

export type Migration = { readonly from: SourceName; readonly by: 'restore' | 'standby' };

export type Shape = {
  readonly name: string;
  readonly about: string;
  readonly storage: 'raft' | 'postgresql' | 'etcd';
  /** Nodes in each cluster of the DR pair. */
  readonly nodes: { readonly start: number; readonly min: number; readonly max: number };
  /** The DR secondary stays a single node, and takes over only in the final check. */
  readonly smallSecondary?: true;
  /** The seal at the start. By default the seed chooses one for each cluster. */
  readonly seal?: 'shamir' | 'auto';
  /** Nodes of the performance secondary, if there is one. */
  readonly performance?: number;
  /** From `deploy generate` and `deploy up`, with HAProxy and an etcd witness, and without a root token. */
  readonly production?: true;
  readonly namespaces?: true;
  /** The backups go to a distant bucket of this server, which has a month of another cluster's files. */
  readonly bucket?: (typeof STORES)[number];
  /** Where the clients start, and how the primary gets that server's data. */
  readonly migration?: Migration;
  /** The last release creates the clusters, and runs them until they are upgraded. */
  readonly fromRelease?: true;
};

const ONE = { start: 1, min: 1, max: 1 };
const GROWING = { start: 1, min: 1, max: 3 };
const THREE = { start: 3, min: 2, max: 4 };
const TWO = { start: 2, min: 1, max: 3 };
const FEATURES = { performance: 1, namespaces: true } as const;

export const SHAPES: readonly Shape[] = [
  { name: 'raft', about: 'three Raft nodes', storage: 'raft', nodes: THREE, ...FEATURES },
  {
    name: 'raft-dr',
    about: 'three Raft nodes, only DR',
    storage: 'raft',
    nodes: THREE,
    seal: 'auto',
    bucket: 'MinIO',
  },
  {
    name: 'raft-small',
    about: 'three Raft nodes, and a DR secondary of one',
    storage: 'raft',
    nodes: THREE,
    smallSecondary: true,
  },
  { name: 'single', about: 'one node', storage: 'raft', nodes: ONE, ...FEATURES },
  {
    name: 'growing',
    about: 'one node that others join',
    storage: 'raft',
    nodes: GROWING,
    performance: 3,
    bucket: 'SeaweedFS',
  },
  { name: 'postgresql', about: 'two nodes on PostgreSQL', storage: 'postgresql', nodes: TWO, ...FEATURES },
  { name: 'etcd', about: 'two nodes on an external etcd', storage: 'etcd', nodes: TWO, ...FEATURES },
  {
    name: 'single-upgrade',
    about: 'one node of the last release',
    storage: 'raft',
    nodes: GROWING,
    ...FEATURES,
    fromRelease: true,
  },
  {
    name: 'raft-upgrade',
    about: 'three Raft nodes of the last release',
    storage: 'raft',
    nodes: THREE,
    fromRelease: true,
  },
  {
    name: 'production',
    about: 'the generated deployment',
    storage: 'raft',
    nodes: { start: 3, min: 3, max: 3 },
    seal: 'auto',
    production: true,
  },
  {
    name: 'from-vault',
    about: 'three Raft nodes, promoted as the warm standby of a Vault',
    storage: 'raft',
    nodes: THREE,
    smallSecondary: true,
    migration: { from: 'vault-2.0.1', by: 'standby' },
  },
  {
    name: 'from-openbao',
    about: 'one node, restored from a snapshot of OpenBao',
    storage: 'raft',
    nodes: GROWING,
    ...FEATURES,
    migration: { from: 'openbao', by: 'restore' },
  },
];

export function shapeNamed(name: string): Shape {
  const shape = SHAPES.find((known) => known.name === name);
  if (shape === undefined) throw new Error(`unknown shape "${name}"`);
  return shape;
}
