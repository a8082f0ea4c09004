/** Seals from the text of their stanzas, as a server opens them. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { Log } from '@holdfast/core/base/env';
import type {
  KeyScope,
  KeyWrapper,
  SealErrorKind,
  WrappedKey,
} from '@holdfast/core/storage/seal/key-wrapper';
import { checkSeal } from '@holdfast/core/storage/seal/seal-calls';
import type { SealOutcome } from '@holdfast/core/storage/seal/seal-checks';
import type { Environment } from '../../config/assemble.ts';
import { parseConfig } from '../../config/load.ts';
import type { ServerConfig } from '../../config/server-config.ts';
import { systemEnv } from '../../testing/system-env.ts';
import { Seals } from '../seals.ts';

export const ROOT_KEY: Uint8Array = Uint8Array.from({ length: 32 }, (_, at) => at * 7);
export const NEVER: AbortSignal = new AbortController().signal;

export type TestSeal = {
  readonly wrapper: KeyWrapper;
  readonly logged: readonly string[];
  wrap(): Promise<WrappedKey>;
  /** Fails the test unless `wrapped` holds the key that `wrap` wraps. */
  opens(wrapped: WrappedKey, scope?: KeyScope): Promise<void>;
  /** The same for the form in which Vault or OpenBao stores it. */
  opensForeign(wrapped: WrappedKey, iv?: Uint8Array): Promise<void>;
  /** The regular check of a node that has stored `wrapped`. */
  check(wrapped: WrappedKey): Promise<SealOutcome>;
};

export function stanza(type: string, settings: Readonly<Record<string, string>>): string {
  const lines = Object.entries(settings).map(([name, value]) => `  ${name} = ${JSON.stringify(value)}\n`);
  return `seal "${type}" {\n${lines.join('')}}\n`;
}

export function configWith(text: string, environment: Environment = {}): ServerConfig {
  const rest = 'storage "inmem" {}\nlistener "tcp" {\n  tls_disable = true\n}\n';
  return parseConfig([{ file: 'c.hcl', text: `${text}\n${rest}` }], environment);
}

/** The first seal of `text`, which ends with the test. */
export function openSeal(t: TestContext, text: string, environment: Environment = {}): TestSeal {
  const logged: string[] = [];
  const log: Log = { write: (level, message) => void logged.push(`${level}: ${message}`), named: () => log };
  const seals = new Seals(configWith(text, environment).seals, log);
  t.after(() => seals.close());
  const [wrapper] = seals.current().wrappers;
  assert.ok(wrapper);
  return {
    wrapper,
    logged,
    wrap: () => wrapper.wrap(ROOT_KEY, NEVER),
    opens: async (wrapped, scope) => assert.deepEqual(await wrapper.unwrap(wrapped, NEVER, scope), ROOT_KEY),
    opensForeign: async (wrapped, iv = new Uint8Array(0)) =>
      assert.deepEqual(await wrapper.unwrapForeign({ ...wrapped, iv }, NEVER), ROOT_KEY),
    check(wrapped) {
      const copy = { type: wrapper.type, name: wrapper.name, ...wrapped };
      return checkSeal(systemEnv(), { wrapper, copy }, async () => true, NEVER);
    },
  };
}

export function failsAs(call: Promise<unknown>, kind: SealErrorKind, message: RegExp): Promise<void> {
  return assert.rejects(call, { name: 'SealError', kind, message });
}
