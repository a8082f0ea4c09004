/**
 * The cluster of one site, as `operator deploy up` reaches it. Every search for its active node checks that the cluster belongs
 * to this deployment, and has the expected role. A method that throws `Pending` is retried by its caller.
 */
import assert from 'node:assert/strict';
import type { Site } from '@holdfast/server/deploy/description';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { Failure } from '../../../../failure.ts';
import type { Tree } from '../../../../output/tree.ts';
import { type NodeHealth, nodesOf } from './nodes.ts';
import { allOf, allowing, hasStatus, Pending, reasonOf } from './requests.ts';
import type { Run } from './run.ts';
import type { SiteKeys, SiteState } from './state.ts';
import { staleSharesHint } from './stored-shares.ts';

export class Cluster {
  readonly run: Run;
  readonly site: Site;
  readonly state: SiteState;
  readonly isPrimary: boolean;
  /**
   * In a rebuild, whether this site still has its data. The run then did not initialize it, and has neither its root token nor
   * its key shares in the saved state.
   */
  readonly holdsData: boolean;

  constructor(run: Run, index: 0 | 1) {
    this.run = run;
    this.site = run.options.description.sites[index];
    this.state = run.state.sites[index];
    const { kind, primary = 0 } = run.state.rebuild ?? {};
    this.isPrimary = index === primary;
    this.holdsData = kind === 'hosts' || (kind === 'site' && this.isPrimary);
  }

  get keys(): SiteKeys {
    return this.state.keys ?? assert.fail('the site has no keys yet');
  }

  /** Sends a request to the active node. */
  async send<T>(
    path: string,
    body?: Tree,
    token = this.holdsData ? (this.run.tokens?.primary ?? '') : this.keys.rootToken,
  ): Promise<T> {
    const address = this.run.active.get(this.site.name) ?? (await this.activeNode()).address;
    return this.run.options.send<T>({ address, path, body, token });
  }

  async read<T>(path: string, token?: string): Promise<T> {
    return (await this.send<{ data: T }>(path, undefined, token)).data;
  }

  /** Returns the health of each node. Changes nothing. */
  async nodes(): Promise<readonly NodeHealth[]> {
    const nodes = await nodesOf(this.run.options.send, this.site);
    const { keys, clusterId } = this.state;
    for (const node of nodes.filter(({ initialized }) => initialized)) {
      const isOther = clusterId !== undefined && node.cluster_id && node.cluster_id !== clusterId;
      if ((keys === undefined && !this.holdsData) || isOther) throw this.foreign(node.address);
      this.#checkRole(node);
    }
    return nodes;
  }

  /** Finds the active node, and unseals the cluster if there is none. */
  async activeNode(): Promise<NodeHealth> {
    const nodes = await this.nodes();
    const active = nodes.find(({ sealed, standby }) => !sealed && !standby);
    if (active === undefined) {
      await this.unseal(nodes.filter(({ initialized }) => initialized));
      throw new Pending(`${this.site.name} has no active node`);
    }
    this.run.active.set(this.site.name, active.address);
    return active;
  }

  /** Unseals the nodes. Throws Pending unless all were unsealed already. */
  async unseal(nodes: readonly NodeHealth[]): Promise<void> {
    const reasons = await allOf(
      nodes
        .filter(({ sealed }) => sealed)
        .map(async (node) => {
          const { address, initialized } = node;
          const refusal = await this.#unsealNode(node);
          const status = await this.run.options.send<{ seal_reason?: string }>({
            address,
            path: 'sys/seal-status',
          });
          const what = `${address} ${initialized ? 'is sealed' : 'has not joined its cluster'}`;
          const reason = [what, status.seal_reason ?? refusal].filter(Boolean).join(': ');
          return [reason, refusal && initialized && staleSharesHint(this.run)].filter(Boolean).join('. ');
        }),
    );
    if (reasons.length > 0) throw new Pending(reasons.join('; '));
  }

  /** Returns the error for a node that was initialized with other keys than this deployment's. */
  foreign(address: string): Failure {
    return new Failure(
      2,
      `${address} is initialized, but not with the keys of this deployment, so it is left as it is. If an earlier run initialized it, use that run's ${LAYOUT.upState}. To start again and lose its data, stop the servers of ${this.site.name} and empty their data directories.`,
    );
  }

  /** Returns the node's error, if any. */
  async #unsealNode({ address, initialized }: NodeHealth): Promise<string | undefined> {
    const submit = (body: Tree) => this.run.options.send({ address, path: 'sys/unseal', body });
    if (this.site.sealType !== 'shamir') {
      // Any unseal request makes a new node look for its cluster now, instead of at its next retry.
      if (!initialized) await submit({ reset: true }).catch(allowing(400));
      return undefined;
    }
    let refusal: string | undefined;
    for (const shares of this.#quorums()) {
      try {
        // A share that is rejected at once does not disturb the key holders of another cluster.
        for (const key of shares) await submit({ key, reject_wrong_key: true });
        return undefined;
      } catch (error) {
        if (!hasStatus(error, 400)) throw error;
        refusal = reasonOf(error);
      }
    }
    if (refusal && initialized && this.state.clusterId === undefined) throw this.foreign(address);
    return refusal;
  }

  /** The sets of key shares to try: those of the data that the cluster may have received by replication or a restore, and its own. */
  #quorums(): readonly (readonly string[])[] {
    const { state, keyShares } = this.run;
    const quorumOf = ({ keys }: SiteState) => keys?.shares.slice(0, keys.threshold);
    const sharesOfData = state.rebuild ? keyShares : this.#mayFollow() ? quorumOf(state.sites[0]) : undefined;
    return [sharesOfData, quorumOf(this.state)].filter((shares) => shares !== undefined);
  }

  /**
   * Whether this site may already be a DR secondary: it is not the primary, and either still has its data or may have been sent
   * an activation token.
   */
  #mayFollow(): boolean {
    return !this.isPrimary && (this.holdsData || this.run.state.activationToken !== undefined);
  }

  #checkRole({ replication_dr_mode: mode }: NodeHealth): void {
    if (mode === 'unknown' || mode === 'disabled') return;
    if (mode === 'primary' ? this.isPrimary : this.#mayFollow()) return;
    const { sites, rebuild } = this.run.state;
    throw new Failure(
      2,
      `${this.site.name} has become a DR ${mode === 'primary' ? mode : 'secondary'}, and this command never reverses a role change. To continue, make ${sites[rebuild?.primary ?? 0].name} the primary again. Until then the root token stays in ${this.run.pathOf(LAYOUT.upState)}.`,
    );
  }
}
