/**
 * Consistent read views of etcd. Reads are serializable by default, so they need no quorum, but they are never older than a
 * revision that this engine has seen. All requests of one view see one revision, and never a part of a staged commit. That is a
 * commit too large for one transaction, which is applied in pieces while the key `staged` exists.
 */
import type { Consistency } from '../remote-engine.ts';
import { type Request, type Response, revisionOf } from './api.ts';
import type { EtcdClient } from './client.ts';
import type { Layout } from './layout.ts';
import { EtcdProblem, hasReason } from './problem.ts';
import { applyStaged } from './staging.ts';

/** How long a read waits for a member before it checks whether the cluster has lost writes, ms. */
const FIRST_WAIT_MS = 1000;
/** A linearizable read that takes longer has no quorum behind it, or waits for an election. */
const QUORUM_READ = { timeoutMs: 1000, repeatable: true, repeatAfterMs: 300 } as const;
/** How often a read starts again because its revision was compacted. */
const RESTARTS_MAX = 10;

export type View = (ranges: readonly Request<'range'>[]) => Promise<readonly Response<'range'>[]>;

export class Views {
  readonly #client: EtcdClient;
  readonly #layout: Layout;
  readonly #timeoutMs: number;
  readonly #reverted: (reason: string) => void;
  #seen = 0;

  /** `reverted` is called when the cluster is at an older revision than before, as after a restore of etcd. */
  constructor(client: EtcdClient, layout: Layout, timeoutMs: number, reverted: (reason: string) => void) {
    this.#client = client;
    this.#layout = layout;
    this.#timeoutMs = timeoutMs;
    this.#reverted = reverted;
  }

  /** Records a revision. Later reads show it or a newer one. */
  observeRevision(revision: number): void {
    this.#seen = Math.max(this.#seen, revision);
  }

  /** Runs `work` with a view. `work` may be restarted, and must await each request before the next. */
  async read<T>(work: (view: View) => Promise<T>, consistency: Consistency = 'serializable'): Promise<T> {
    for (let restarts = 0; ; restarts++) {
      try {
        return await work(this.#view(consistency));
      } catch (error) {
        if (!hasReason(error, 'compacted') || restarts >= RESTARTS_MAX) throw error;
        // The revision may be that of a staged commit whose writer is gone.
        this.observeRevision(await applyStaged(this.#client, this.#layout, { timeoutMs: this.#timeoutMs }));
      }
    }
  }

  #view(consistency: Consistency): View {
    let revision: number | undefined;
    return async (ranges) => {
      if (revision === undefined) {
        const first = [{ key: this.#layout.staged }, ...ranges];
        const response = await (consistency === 'linearizable'
          ? this.#requestQuorum(first)
          : this.#request(first));
        const [staged, ...results] = resultsOf(response);
        const commitPoint = staged?.kvs[0]?.modRevision;
        revision = commitPoint ?? revisionOf(response);
        if (commitPoint === undefined) return results;
      }
      return resultsOf(await this.#request(ranges.map((range) => ({ ...range, revision }))));
    };
  }

  async #request(ranges: readonly Request<'range'>[]): Promise<Response<'txn'>> {
    const send = (timeoutMs: number) => this.#client.ranges(ranges, { timeoutMs, revisionMin: this.#seen });
    const response = await send(FIRST_WAIT_MS).catch(async (error: unknown) => {
      if (!(error instanceof EtcdProblem) || error.kind === 'refused') throw error;
      if (error.reason === 'future-revision') await this.#checkReverted();
      return send(this.#timeoutMs);
    });
    this.observeRevision(revisionOf(response));
    return response;
  }

  /** etcd answers a transaction of ranges by its read index, without a Raft entry. */
  async #requestQuorum(ranges: readonly Request<'range'>[]): Promise<Response<'txn'>> {
    const response = await this.#client.txn({ success: ranges.map((range) => ({ range })) }, QUORUM_READ);
    this.observeRevision(revisionOf(response));
    return response;
  }

  async #checkReverted(): Promise<void> {
    const seen = this.#seen;
    const newest = revisionOf(
      await this.#client.range({ key: this.#layout.writer }, { timeoutMs: this.#timeoutMs }),
    );
    if (newest >= seen || this.#seen < seen) return;
    this.#seen = newest;
    this.#reverted(`the database was reverted to an older state: from revision ${seen} to ${newest}`);
  }
}

function resultsOf(response: Response<'txn'>): readonly Response<'range'>[] {
  return response.responses.flatMap(({ range }) => range ?? []);
}
