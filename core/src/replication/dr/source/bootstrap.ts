/**
 * The initial sync of a warm standby. It pulls snapshots from its source (a Vault or OpenBao cluster) until one converts, and
 * stores that data under a new root key. The follower does the pulling and converting. The result is staged beside this cluster's
 * own data, and `finish` swaps the two.
 */
import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import { KEY_BYTES } from '../../../storage/barrier/keyring.ts';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import { Bootstrap, type Swap } from '../../skeleton/bootstrap.ts';
import type { DrParts } from '../parts.ts';
import { abandonBootstrap, finishBootstrap, type RunCommand } from '../secondary/end-bootstrap.ts';
import { watchSource } from './standby-role.ts';

export class SourceBootstrap extends Bootstrap {
  readonly #parts: DrParts;
  readonly #scope: Scope;
  readonly #command: RunCommand;

  constructor(parts: DrParts, command: RunCommand) {
    const scope = createScope(parts.state.signal());
    super(parts.deps, scope);
    this.#parts = parts;
    this.#scope = scope;
    this.#command = command;
  }

  override async start(): Promise<void> {
    if ((await watchSource(this.#parts, this.#scope)) !== undefined) await super.start();
  }

  protected override async fetchRootKey(): Promise<Bytes> {
    return this.#parts.deps.env.entropy.bytes(KEY_BYTES);
  }

  protected override copy(signal: Signal, rootKey: Bytes): Promise<Ledger> {
    const { deps, source } = this.#parts;
    assert(source.follower !== undefined, 'the initial sync starts only with a follower');
    const stage = async () => {
      await this.staged.discard();
      return this.staged.hold(await deps.barrier.ledger.stage());
    };
    return source.follower.fill(stage, rootKey, signal);
  }

  protected override finish(swap: Swap): Promise<void> {
    return this.#command((change) => finishBootstrap(this.#parts, change, swap));
  }

  protected override abandon(reason: string, isDue: () => boolean): Promise<void> {
    return this.#command((change) => abandonBootstrap(this.#parts, change, reason, isDue));
  }

  protected override failed(error: unknown): void {
    this.#parts.source.follower?.failed(error);
  }
}
