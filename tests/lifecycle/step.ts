/** What a step declares. Preconditions see only a `Situation`, so a run is planned before any server starts. */
import type { Random } from '../chaos/random.ts';
import type { Deployment } from './deployment.ts';
import type { Shape } from './shapes.ts';

export type Situation = {
  /** Nodes of the primary, and of the other cluster of the DR pair. */
  readonly nodes: number;
  readonly otherNodes: number;
  /** False between a failover and the next `follow`, while the former primary is down. */
  readonly hasSecondary: boolean;
  /** Automatic failover is on. */
  readonly isAutomatic: boolean;
  readonly hasSnapshot: boolean;
  readonly hasBackup: boolean;
  /** The writes that the last restore or failover lost. */
  readonly stranded: 'none' | 'reachable' | 'unreachable';
  /** Clusters of the DR pair that run the last release. */
  readonly released: number;
  /** The release has created the clusters, and no step has used a feature that it lacks. */
  readonly mayRollBack: boolean;
};

export type Step = {
  readonly name: string;
  /** Why it cannot run now; false if it can. */
  obstacle?(now: Situation, shape: Shape): string | false;
  effect?(now: Situation, shape: Shape): Partial<Situation>;
  /** It also runs on the last release, and uses no newer feature. By default it waits until every cluster is upgraded. */
  readonly onRelease?: true;
  /** Writes that are acknowledged while it runs may be stranded. */
  readonly strands?: true;
  /** The 500s and log lines that are correct during this step. Each begins with the name of its node. Called before it runs. */
  explains?(deployment: Deployment): readonly RegExp[];
  run(deployment: Deployment, random: Random): Promise<void>;
};

/** A step with the seed of its own choices, which stay the same when other steps are left out. */
export type Move = { readonly step: Step; readonly seed: number };
