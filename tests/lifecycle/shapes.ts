/** The deployments that a run can start from. Each has a primary and a DR secondary. */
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
  /** Where the clients start, and how the primary gets that server's data. */
  readonly migration?: Migration;
  /** The release that creates the clusters, and runs them until they are upgraded. */
  readonly release?: { readonly commit: string; readonly format: 1 | 2 | 3 | 4 };
};

const ONE = { start: 1, min: 1, max: 1 };
const GROWING = { start: 1, min: 1, max: 3 };
const THREE = { start: 3, min: 2, max: 4 };
const TWO = { start: 2, min: 1, max: 3 };
const FEATURES = { performance: 1, namespaces: true } as const;
const FORMAT_1 = { release: { commit: 'bfbb7e1', format: 1 }, seal: 'shamir' } as const;
const FORMAT_2 = { release: { commit: 'bb850ac', format: 2 }, seal: 'shamir' } as const;
const FORMAT_3 = { release: { commit: 'de73b59', format: 3 } } as const;
const FORMAT_4 = { release: { commit: '6d6508ce', format: 4 } } as const;
const RELEASE_0_4 = { release: { commit: '03d203d9', format: 4 } } as const;
const RELEASE_0_5 = { release: { commit: '1f8d84ee', format: 4 } } as const;
const PRODUCTION = {
  storage: 'raft',
  nodes: { start: 3, min: 3, max: 3 },
  seal: 'auto',
  production: true,
} as const;

export const SHAPES: readonly Shape[] = [
  { name: 'raft', about: 'three Raft nodes', storage: 'raft', nodes: THREE, ...FEATURES },
  { name: 'raft-dr', about: 'three Raft nodes, only DR', storage: 'raft', nodes: THREE, seal: 'auto' },
  {
    name: 'raft-small',
    about: 'three Raft nodes, and a DR secondary of one',
    storage: 'raft',
    nodes: THREE,
    smallSecondary: true,
  },
  { name: 'single', about: 'one node', storage: 'raft', nodes: ONE, ...FEATURES },
  { name: 'growing', about: 'one node that others join', storage: 'raft', nodes: GROWING, performance: 3 },
  { name: 'postgresql', about: 'two nodes on PostgreSQL', storage: 'postgresql', nodes: TWO, ...FEATURES },
  { name: 'etcd', about: 'two nodes on an external etcd', storage: 'etcd', nodes: TWO, ...FEATURES },
  { name: 'format-1', about: 'one node of the first 0.1.0', storage: 'raft', nodes: GROWING, ...FORMAT_1 },
  { name: 'format-2', about: 'one node of the second 0.1.0', storage: 'raft', nodes: GROWING, ...FORMAT_2 },
  { name: 'format-3', about: 'one node of 0.2.0', storage: 'raft', nodes: GROWING, ...FEATURES, ...FORMAT_3 },
  { name: 'format-3-raft', about: 'three Raft nodes of 0.2.0', storage: 'raft', nodes: THREE, ...FORMAT_3 },
  { name: 'format-4', about: 'one node of 0.3.0', storage: 'raft', nodes: GROWING, ...FEATURES, ...FORMAT_4 },
  { name: 'format-4-raft', about: 'three Raft nodes of 0.3.0', storage: 'raft', nodes: THREE, ...FORMAT_4 },
  {
    name: 'format-4-0.4',
    about: 'one node of 0.4.0',
    storage: 'raft',
    nodes: GROWING,
    ...FEATURES,
    ...RELEASE_0_4,
  },
  {
    name: 'format-4-0.5',
    about: 'one node of 0.5.0',
    storage: 'raft',
    nodes: GROWING,
    ...FEATURES,
    ...RELEASE_0_5,
  },
  { name: 'production', about: 'the generated deployment', ...PRODUCTION },
  { name: 'production-upgrade', about: 'the generated deployment on 0.3.0', ...PRODUCTION, ...FORMAT_4 },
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
