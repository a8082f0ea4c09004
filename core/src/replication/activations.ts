/**
 * Handles unused activation tokens when the root key changes. A wrapped token contains a client certificate, which the old root
 * key can still decrypt from a snapshot or the WAL. So that certificate is never admitted again. The token itself is stored only
 * as an HMAC, so whoever presents it after a rekey gets a new certificate instead. A token for a `secondary_public_key` is not
 * stored at all, and stays as it is.
 *
 * `sys/rotate/root` is the response to a leak. It invalidates all unused tokens, and lists them.
 */
import { isObject } from '@holdfast/api/values';
import { fromBase64, toHex } from '../base/bytes.ts';
import type { Env } from '../base/env.ts';
import type { Json, Response } from '../model/logical/request.ts';
import type { BarrierControl } from '../storage/barrier/barrier.ts';
import type { ReadTx, Tx } from '../storage/barrier/store.ts';
import { REGISTRY } from './dr/known-secondaries.ts';
import type { SecondaryTokenOptions } from './link/enroll/issue.ts';
import type { EnrolledSecondary, SecondaryRegistry } from './link/enroll/registry.ts';
import { rotationOf, rotationsOf } from './link/rotation.ts';
import { SECONDARIES } from './performance/rows.ts';

type Deps = { readonly env: Env; readonly barrier: BarrierControl };
type Kind = (typeof KINDS)[number];
type Issuers = Readonly<Record<Kind, (tx: Tx, options: SecondaryTokenOptions) => Promise<Response>>>;

const KINDS = ['dr', 'performance'] as const;
const ISSUED_AT: Readonly<Record<Kind, RegExp>> = {
  dr: /^sys\/replication\/dr\/primary\/secondary-token\/?$/,
  performance: /^sys\/replication\/(?:performance\/)?primary\/secondary-token\/?$/,
};
const REGISTRIES: Readonly<Record<Kind, SecondaryRegistry<EnrolledSecondary>>> = {
  dr: REGISTRY,
  performance: SECONDARIES,
};

/** Returns the kind of replication for which `path` issues activation tokens, or undefined for any other path. */
export function activationKindAt(path: string): Kind | undefined {
  return KINDS.find((kind) => ISSUED_AT[kind].test(path));
}

/** Keeps unused activation tokens valid after a rekey, and reports those that a root key rotation has invalidated. */
export class Activations {
  readonly #deps: Deps;
  readonly #issuers: Issuers;

  constructor(deps: Deps, issuers: Issuers) {
    this.#deps = deps;
    this.#issuers = issuers;
  }

  /** Keeps the unused tokens valid. Call it after a rekey has replaced the root key. */
  keep(): Promise<void> {
    const { barrier } = this.#deps;
    return barrier.transact(async (tx) => {
      const rotation = rotationOf(barrier);
      for (const kind of KINDS) {
        for (const row of await this.#endedByLastRotation(tx, kind)) {
          const isWrapped = row.packageKey === undefined;
          REGISTRIES[kind].save(tx, { ...row, [isWrapped ? 'reissueAfter' : 'tokenRotation']: rotation });
        }
      }
    });
  }

  /** Returns warnings that list the tokens which the last rotation invalidated. */
  ended(): Promise<readonly string[]> {
    return this.#deps.barrier.read(async (tx) => {
      const warnings: string[] = [];
      for (const kind of KINDS) {
        for (const { id } of await this.#endedByLastRotation(tx, kind)) {
          warnings.push(
            `The unused activation token of the ${kind === 'dr' ? 'DR' : kind} secondary "${id}" is no longer valid. Revoke that ID, and create a new token.`,
          );
        }
      }
      return warnings;
    });
  }

  /** Returns the activation that was just unwrapped, with a new certificate if it predates a rekey. */
  async unwrapped(tx: Tx, kind: Kind, envelope: Json): Promise<Json> {
    const { env, barrier } = this.#deps;
    const { data } = envelope;
    if (!isObject(data)) return envelope;
    const row = await REGISTRIES[kind].find(tx, String(data['id']));
    if (row?.reissueAfter === undefined || row.reissueAfter !== rotationOf(barrier)) return envelope;
    // The ID may have been revoked, and given to another token.
    const certificate = fromBase64(String(data['client_cert'] ?? ''));
    if (!certificate?.length || toHex(env.crypto.spkiFingerprint(certificate)) !== row.pin) return envelope;
    await REGISTRIES[kind].remove(tx, row.id);
    const ttlMs = Math.max(1000, row.expires - env.clock.now());
    const issued = await this.#issuers[kind](tx, { id: row.id, ttlMs, secondaryPublicKey: '' });
    return { ...envelope, data: issued.data };
  }

  async #endedByLastRotation(tx: ReadTx, kind: Kind): Promise<readonly EnrolledSecondary[]> {
    const { env, barrier } = this.#deps;
    const [, former] = rotationsOf(barrier);
    return (await REGISTRIES[kind].list(tx)).filter(
      ({ usedBy, expires, reissueAfter, tokenRotation }) =>
        usedBy === undefined && expires > env.clock.now() && (reissueAfter ?? tokenRotation) === former,
    );
  }
}
