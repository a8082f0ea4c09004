/** The seal of one cluster: its key service, which outlives the processes, and what its operator does after a start. */
import type { Json } from '@holdfast/core/model/logical/request';
import type { Vault } from '@holdfast/core/node/vault';
import type { KeyWrapper, SealSettings } from '@holdfast/core/storage/seal/key-wrapper';
import { sealsOf, TestKeyService } from '@holdfast/core/storage/seal/testing/key-service';
import { simCrypto } from './crypto.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';

export const STAYS_SEALED = 'it stays sealed although its key service works';

/** Submits the known shares with these fields of sys/unseal. Rejects when none of them is right. */
export type Submit = (options: Json) => Promise<void>;

/** A change of the configuration that needs key holders, until the server reports that it is complete. */
type Change =
  | { readonly kind: 'none' }
  /** `from` is configured as disabled. It is undefined when the seal was Shamir. */
  | { readonly kind: 'migration'; readonly from: TestKeyService | undefined }
  | { readonly kind: 'service-lost' };

/** The timeout of a call that hangs, and several retries. */
const SELF_UNSEAL_MS_MAX = 40_000;
const POLL_MS = 100;
const CALL_MS_MAX = 40;

export class SimSeal {
  /** Undefined under a Shamir seal. */
  service: TestKeyService | undefined;
  #change: Change = { kind: 'none' };
  readonly #random: Random;

  /** Every image has a Shamir seal, so an auto seal begins with a migration. */
  constructor(random: Random) {
    this.#random = random;
    if (random.chance(0.75)) this.migrate(true);
  }

  /** Takes effect at the next start. */
  migrate(toAuto: boolean): void {
    this.#change = { kind: 'migration', from: this.service };
    this.service = toAuto ? this.#newService() : undefined;
  }

  /** The key service is gone for good, and another one or a Shamir seal takes its place at the next start. */
  replaceLost(withAuto: boolean): void {
    this.#change = { kind: 'service-lost' };
    this.service = withAuto ? this.#newService() : undefined;
  }

  /** Whether no change is left for key holders to approve. From then on the operator believes that. */
  isSettled(vault: Vault | undefined): boolean {
    const health = vault?.core.barrier.sealed() === false ? vault.core.seal.health() : undefined;
    const isDone = health?.kind === 'auto' ? health.canUnseal && health.fullyWrapped : health !== undefined;
    if (isDone) this.#change = { kind: 'none' };
    return this.#change.kind === 'none';
  }

  settingsOf(process: Process): SealSettings {
    const from = this.#change.kind === 'migration' ? this.#change.from : undefined;
    const wrappers = [this.service?.wrapper(), from?.wrapper({ disabled: true })];
    return sealsOf(...wrappers.flatMap((wrapper) => (wrapper ? this.#remote(wrapper, process) : [])));
  }

  /** Resolves when the server is unsealed. Keys are submitted only where the manual requires them. */
  async open(vault: Vault, process: Process, submit: Submit): Promise<void> {
    const { seal } = vault.core;
    const { scheduler } = process;
    const recoversInOutage = this.#random.chance(0.3);
    for (let worksSince = scheduler.now; !(await seal.whileOpen(async () => undefined));) {
      const { auto } = await seal.status();
      const isAway = this.service !== undefined && this.service.state !== 'working';
      const { kind } = this.#change;
      if (auto === undefined) await submit({});
      else if (kind === 'migration' && auto.migration) await submit({ migrate: true });
      else if (kind === 'service-lost') await submit({ recover: true, migrate: this.service === undefined });
      else if (isAway && recoversInOutage) await submit({ recover: true });
      if (isAway) worksSince = scheduler.now;
      if (scheduler.now - worksSince > SELF_UNSEAL_MS_MAX) throw new Error(STAYS_SEALED);
      if (vault.core.barrier.sealed()) await new Promise<void>((wake) => process.after(POLL_MS, wake));
    }
    this.isSettled(vault);
  }

  /** Two services of one type differ only by their keys, which the seal has to find out by trying. */
  #newService(): TestKeyService {
    const bytes = (length: number) => this.#random.bytes(length);
    const crypto = simCrypto({ random: bytes, real: false, watch: () => undefined });
    return new TestKeyService({ entropy: { bytes }, crypto }, this.#random.pick(['transit', 'awskms']));
  }

  /** A call takes time, and never returns to a process that has died. */
  #remote(wrapper: KeyWrapper, process: Process): KeyWrapper {
    const travel = () =>
      new Promise<void>((arrive) => process.after(this.#random.between(1, CALL_MS_MAX), arrive));
    return {
      ...wrapper,
      wrap: (plaintext, signal) => wrapper.wrap(plaintext, signal).finally(travel),
      unwrap: (wrapped, signal) => wrapper.unwrap(wrapped, signal).finally(travel),
    };
  }
}
