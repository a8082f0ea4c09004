/**
 * The role of a warm standby after its initial sync: it applies snapshots of its source, a Vault or OpenBao cluster. Its ledger
 * is frozen, so nothing else changes its data (R10).
 */
import { Refusal } from '../../../base/refusal.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { DrParts } from '../parts.ts';
import { TEXT } from '../texts.ts';
import type { SourceFollower } from './follower.ts';

export class WarmStandbyRole {
  readonly kind = 'warm-standby';
  readonly #parts: DrParts;
  readonly #scope: Scope;

  constructor(parts: DrParts) {
    this.#parts = parts;
    this.#scope = createScope(parts.state.signal());
  }

  async start(): Promise<void> {
    const follower = await watchSource(this.#parts, this.#scope);
    if (follower === undefined) return;
    this.#scope.run(
      (signal) => follower.follow(signal),
      (error) => follower.failed(error),
    );
  }

  stop(): Promise<void> {
    return this.#scope.end();
  }
}

/**
 * Stops this cluster's own writes, and starts the heartbeats to the source. Returns the follower, which pulls and applies
 * snapshots, or undefined in an isolated copy such as a drill. The initial sync begins with this too.
 */
export async function watchSource(
  { deps, keys, source }: DrParts,
  scope: Scope,
): Promise<SourceFollower | undefined> {
  await deps.barrier.ledger.freeze(new Refusal(400, TEXT.pathDisabled));
  await keys.begin();
  const follower = await source.open();
  if (follower === undefined) return undefined;
  scope.run(
    (signal) => follower.watch(signal),
    (error) => follower.failed(error),
  );
  return follower;
}
