/** Runs each cluster-wide plugin reload once on this node, and remembers its result for as long as the reload request is stored. */
import { messageOf } from '@holdfast/api/values';
import type { Env } from '../../../base/env.ts';
import type { PluginStatus, ReloadResult, Supervision } from '../../../model/logical/supervision.ts';
import { globalReloads, type Reload, type ReloadSelection } from '../../../model/mounts/plugin-reloads.ts';
import type { Store } from '../../../storage/barrier/store.ts';

type Deps = { readonly env: Env; readonly store: Store };

/** Returns a predicate for the plugin sessions that a reload applies to. */
export function selectedBy({
  namespaceId,
  kind,
  name,
  mounts,
}: ReloadSelection): (user: PluginStatus) => boolean {
  return (user) =>
    (namespaceId === undefined || namespaceId === user.namespaceId) &&
    (kind === undefined || kind === user.entry.kind) &&
    (name === undefined || name === user.entry.name) &&
    (mounts === undefined || mounts.includes(user.uuid));
}

export class GlobalReloads {
  readonly #deps: Deps;
  readonly #supervision: Pick<Supervision, 'reload'>;
  #results = new Map<string, Promise<ReloadResult>>();

  constructor(deps: Deps, supervision: Pick<Supervision, 'reload'>) {
    this.#deps = deps;
    this.#supervision = supervision;
  }

  /** Starts the reloads that are new, and returns the results of all by ID. */
  async follow(): Promise<ReadonlyMap<string, Promise<ReloadResult>>> {
    const stored = await this.#deps.store.read(globalReloads);
    this.#results = new Map(stored.map((one) => [one.id, this.#results.get(one.id) ?? this.#run(one)]));
    return this.#results;
  }

  async #run(reload: Reload): Promise<ReloadResult> {
    const error = await this.#supervision.reload(selectedBy(reload)).then(() => '', messageOf);
    return { time: this.#deps.env.clock.now(), error };
  }
}
