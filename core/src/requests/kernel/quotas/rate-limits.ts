/**
 * Enforces the rate limits of sys/quotas, before anything else is done for a request. A `Charge` names one limit that applies to
 * a request, and the group of clients whose count it adds to.
 */

import type { Clock, Labels } from '../../../base/env.ts';
import type { Namespace } from '../../../base/namespace.ts';
import type { Request } from '../../../model/logical/request.ts';
import { QuotaIndex } from '../../../model/mounts/quota-index.ts';
import {
  CONFIG,
  isQuotaKey,
  listQuotas,
  namespaceChangedBy,
  quotaConfig,
  type RateLimit,
} from '../../../model/mounts/quotas.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { featureKey } from '../../../storage/ledger/features.ts';
import type { HttpResult } from '../answer.ts';
import type { Core } from '../core.ts';
import { auditEarlyRefusal } from '../response/early-refusal.ts';
import { jsonBody } from '../response/respond.ts';
import { mayHaveQuotas, QUOTA_FEATURES } from './in-use.ts';
import { type ChargeDeps, chargesOf, plainCharges, type RateRules } from './rate-charges.ts';
import { type Charge, RateCounts } from './rate-counts.ts';

/** The result of the rate limits for one request. */
export type RateDecision = {
  /** The labels of the limit that refuses it. */
  readonly refusedBy: Labels | undefined;
  readonly isAudited: boolean;
  readonly headers: Readonly<Record<string, string>>;
};

/** `hasOwners`: namespaces may have limits of their own. */
export type LoadedRules = RateRules & { readonly hasOwners: boolean };

const SETTINGS: readonly string[] = [CONFIG, ...QUOTA_FEATURES['rate-limit'].map(featureKey)];

export async function loadRateRules(tx: ReadTx): Promise<LoadedRules> {
  return {
    config: await quotaConfig(tx),
    root: new QuotaIndex(await listQuotas(tx, 'rate-limit')),
    hasOwners: await mayHaveQuotas(tx, 'rate-limit'),
  };
}

/** Whether a write of this storage key requires `loadRateRules` to run again. */
export function changesRateRules(key: string): boolean {
  return isQuotaKey(key, 'rate-limit') || SETTINGS.includes(key);
}

export class RateLimits {
  readonly #counts: RateCounts;
  /** The limits of each namespace by its ID, loaded at its first request. */
  readonly #owned = new Map<string, Promise<QuotaIndex<RateLimit>>>();
  #rules: LoadedRules | undefined;

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#counts = new RateCounts(clock);
  }

  /** Sets the current rules. They are undefined while this node serves no clients. */
  follow(rules: LoadedRules | undefined): void {
    this.#rules = rules;
    if (rules !== undefined) return;
    this.#counts.clear();
    this.#owned.clear();
  }

  /** Resets the counts of the limits at these storage keys, which were just written. */
  changed(keys: readonly string[]): void {
    if (this.isIdle()) return;
    for (const key of keys) {
      const id = namespaceChangedBy(key, 'rate-limit');
      if (id !== undefined) this.#owned.delete(id);
      if (id !== undefined || isQuotaKey(key, 'rate-limit')) this.#counts.forget(key);
    }
  }

  /** Whether no request has a limit. */
  isIdle(): boolean {
    return this.#rules === undefined || (this.#rules.root.quotas.length === 0 && !this.#rules.hasOwners);
  }

  /** Returns the charges of a request without counting it. */
  async chargesOf(deps: ChargeDeps, request: Request): Promise<readonly Charge[]> {
    const rules = this.#rules;
    if (rules === undefined) return [];
    try {
      return await chargesOf(deps, rules, (owner) => this.#limitsOf(deps.core, owner), request);
    } catch (failure) {
      // The node has left its role meanwhile, or the request is about the node and may need no storage.
      const isAboutNode =
        request.path.startsWith('sys/') &&
        (request.headers['x-vault-namespace'] ?? request.listener.chroot) === undefined;
      if (this.#rules === undefined || isAboutNode) return plainCharges(rules, request);
      throw failure;
    }
  }

  /** Counts a request. */
  take(charges: readonly Charge[]): RateDecision {
    const { refused, headers } = this.#counts.take(charges);
    const { isAudited = false, hasHeaders = false } = this.#rules?.config ?? {};
    return { refusedBy: refused?.labels, isAudited, headers: hasHeaders ? headers : {} };
  }

  #limitsOf({ store }: Core, owner: Namespace): Promise<QuotaIndex<RateLimit>> {
    const known = this.#owned.get(owner.id);
    if (known !== undefined) return known;
    const loading = store.read(
      async (tx) => new QuotaIndex(await listQuotas(inNamespace(tx, owner), 'rate-limit')),
    );
    if (this.#rules !== undefined) this.#owned.set(owner.id, loading);
    loading.catch(() => this.#owned.delete(owner.id));
    return loading;
  }
}

/** Builds the 429 response for a request over its limit, and audits it if that is configured. */
export async function refuseOverLimit(
  { core, read }: Omit<ChargeDeps, 'router'>,
  request: Request,
  { refusedBy, isAudited, headers }: RateDecision,
): Promise<HttpResult> {
  core.env.metrics.increment('vault.quota.rate_limit.violation', 1, refusedBy);
  const errors = [`request path ${JSON.stringify(request.path)}: rate limit quota exceeded`];
  if (isAudited || request.handedOver?.isAudited)
    await auditEarlyRefusal(core, { read }, request, { errors, status: 429 });
  return {
    status: 429,
    headers: { 'content-type': 'application/json', ...headers },
    body: jsonBody({ errors }),
  };
}
