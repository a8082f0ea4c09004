/**
 * The lease count quotas that one namespace (the owner) defines, on the active node. It keeps their rules loaded and their lease
 * counts (the tally) current in the background.
 */

import { messageOf } from '@holdfast/api/values';
import { type Namespace, namespaceSuffixOf } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { Reloader } from '../../../base/reloader.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import { type LeaseQuota, listQuotas } from '../../../model/mounts/quotas.ts';
import { namespaceById } from '../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Core } from '../core.ts';
import { leaseSource, type SourceDeps } from './lease-source.ts';
import { type LeaseSource, LeaseTally } from './lease-tally.ts';

export type OwnerDeps = SourceDeps & Pick<Core, 'env'>;

/** Pause after a failed read, ms. */
const RETRY_MS = 1000;

export class OwnedQuotas {
  readonly owner: Namespace | undefined;
  readonly tally: LeaseTally = new LeaseTally((id) => this.isForeign(id));
  readonly rules: Reloader;
  readonly #deps: OwnerDeps;
  readonly #scope: Scope = createScope();
  readonly #waiting: (() => void)[] = [];
  /** By the ID of each namespace with leases here: whether it existed when the first was seen. */
  readonly #issuers = new Map<string | undefined, boolean>();
  #isCounting = false;

  /** Starts loading the quotas. */
  constructor(deps: OwnerDeps, owner: Namespace | undefined) {
    this.#deps = deps;
    this.owner = owner;
    this.rules = new Reloader(
      () => this.#load(),
      (failure) => this.#warn(failure),
    );
    this.rules.invalidate();
  }

  /** Resolves when the tally has made progress, or has ended. */
  advanced(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /**
   * Whether a lease is stored below the owner's path without belonging to it, and so must not be counted. It was issued by an
   * earlier namespace of the same name that no longer exists, or by the root namespace.
   */
  isForeign(id: string): boolean {
    return this.owner !== undefined && this.#issuers.get(namespaceSuffixOf(id)) === false;
  }

  /** Reports that a commit has created or deleted a lease. `role` is undefined if the caller does not know it. */
  changed(id: string, exists: boolean, role: string | undefined): void {
    if (exists && this.owner !== undefined) this.#noteIssuer(namespaceSuffixOf(id), true);
    this.tally.changed(id, exists, role);
    this.#count();
  }

  /** Sets the gauges of `quotas`. Only the root namespace has any (`quotaLabels`). */
  gauge(quotas: readonly LeaseQuota[]): void {
    if (this.owner !== undefined || this.#scope.signal.aborted) return;
    for (const quota of quotas)
      if (this.tally.isExact(quota)) this.#setGauges(quota.name, this.tally.count(quota), quota.maxLeases);
  }

  async end(): Promise<void> {
    this.#resetGauges(this.tally.rules.quotas);
    const ended = this.#scope.end();
    this.#wake();
    await ended;
  }

  async #load(): Promise<void> {
    const quotas = await this.#deps.store.read((tx) =>
      listQuotas(inNamespace(tx, this.owner), 'lease-count'),
    );
    const names = new Set(quotas.map(({ name }) => name));
    this.#resetGauges(this.tally.rules.quotas.filter(({ name }) => !names.has(name)));
    this.tally.follow(quotas);
    this.#count();
  }

  #count(): void {
    if (this.#isCounting || !this.tally.isBehind) return;
    const { env } = this.#deps;
    this.#isCounting = true;
    this.#scope.run(
      async (signal) => {
        while (this.tally.isBehind && !signal.aborted) {
          await this.tally
            .catchUp(this.#source(), paceOf(env), signal, () => this.#wake())
            .catch((failure: unknown) => {
              this.#warn(failure);
              return env.timers.sleep(RETRY_MS, signal);
            });
        }
        this.#isCounting = false;
        this.gauge(this.tally.rules.quotas);
      },
      (failure) => this.#warn(failure),
    );
  }

  #source(): LeaseSource {
    const source = leaseSource(this.#deps);
    if (this.owner === undefined) return source;
    const page: LeaseSource['page'] = async (...range) => {
      const ids = await source.page(...range);
      for (const issuer of new Set(ids.map(namespaceSuffixOf))) {
        const entry = issuer && (await this.#deps.store.read((tx) => namespaceById(tx, issuer)));
        this.#noteIssuer(issuer, entry !== undefined);
      }
      return ids;
    };
    return { ...source, page };
  }

  #noteIssuer(issuer: string | undefined, exists: boolean): void {
    if (!this.#issuers.has(issuer)) this.#issuers.set(issuer, exists);
  }

  #wake(): void {
    for (const resume of this.#waiting.splice(0)) resume();
  }

  /** Resets the gauges, which would otherwise outlive the quota and the role. */
  #resetGauges(quotas: readonly LeaseQuota[]): void {
    if (this.owner === undefined) for (const { name } of quotas) this.#setGauges(name, 0, 0);
  }

  #setGauges(name: string, counter: number, max: number): void {
    const { metrics } = this.#deps.env;
    metrics.gauge('vault.quota.lease_count.counter', counter, { name });
    metrics.gauge('vault.quota.lease_count.max', max, { name });
  }

  #warn(failure: unknown): void {
    if (this.#scope.signal.aborted) return;
    this.#deps.env.log
      .named('core')
      .write('warn', 'counting leases for quotas failed; retrying', { reason: messageOf(failure) });
  }
}
