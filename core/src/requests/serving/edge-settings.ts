/** The CORS rules, UI headers and rate limits of a serving node, reloaded whenever the WAL changes them. */
import { Reloader } from '../../base/reloader.ts';
import type { CorsRules } from '../kernel/answer.ts';
import type { Core } from '../kernel/core.ts';
import { changesRateRules, loadRateRules, type RateLimits } from '../kernel/quotas/rate-limits.ts';
import { CORS_KEY, corsRules } from '../system/config/cors.ts';
import { UI_HEADERS_KEY, uiHeaderLines } from '../system/config/ui/headers.ts';

type Headers = { readonly cors: CorsRules | undefined; readonly ui: Readonly<Record<string, string>> };

type Deps = Pick<Core, 'env' | 'store'>;

export class EdgeSettings {
  readonly #deps: Deps;
  readonly #rateLimits: RateLimits;
  readonly #reloader: Reloader;
  #state: { readonly kind: 'running'; readonly headers?: Headers } | { readonly kind: 'stopped' } = {
    kind: 'running',
  };

  /** Starts the first load. */
  constructor(deps: Deps, rateLimits: RateLimits) {
    this.#deps = deps;
    this.#rateLimits = rateLimits;
    this.#reloader = new Reloader(
      () => this.#load(),
      (failure) => {
        if (this.#state.kind === 'stopped') return;
        deps.env.log.named('core').write('error', 'failed to reload CORS, UI headers and rate limits', {
          reason: String(failure),
        });
      },
    );
    this.#reloader.invalidate();
  }

  headers(): Headers | undefined {
    return this.#state.kind === 'running' ? this.#state.headers : undefined;
  }

  /** Reports the storage keys of a commit, and starts a reload if a setting is among them. */
  changed(keys: readonly string[]): void {
    this.#rateLimits.changed(keys);
    if (keys.some(isSetting)) this.#reloader.invalidate();
  }

  /** Returns the reload in progress, to wait for, or undefined if the settings are current. */
  current(): Promise<void> | undefined {
    return this.#reloader.current();
  }

  stop(): void {
    this.#state = { kind: 'stopped' };
    this.#rateLimits.follow(undefined);
  }

  /** A read that finishes after `stop` changes nothing. */
  async #load(): Promise<void> {
    const { store } = this.#deps;
    const headers = await store.read(async (tx) => ({
      cors: await corsRules(tx),
      ui: await uiHeaderLines(tx),
    }));
    if (this.#state.kind === 'running') this.#state = { kind: 'running', headers };
    const quotas = await store.read(loadRateRules);
    if (this.#state.kind === 'running') this.#rateLimits.follow(quotas);
  }
}

function isSetting(key: string): boolean {
  return key === CORS_KEY || key === UI_HEADERS_KEY || changesRateRules(key);
}
