/**
 * Renews a primary's replication credentials after a root key rotation: it replaces its CA and server key, and issues new
 * credentials (an offer) to each secondary that asks. The old ones stay valid until the secondary confirms the offer. A pin is
 * the public key fingerprint of a certificate.
 *
 * Invariant: whichever credentials a secondary has stored are valid here, also after a DR failover of either cluster.
 */

import { toBase64, utf8 } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { orAborted, type Scope } from '../../../base/scope.ts';
import { sealTo } from '../../../base/sealed-box.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { createSecondaryLeaf } from '../../link/enroll/ca.ts';
import {
  type Certificates,
  certificatesIn,
  createCertificates,
  pairsIn,
} from '../../link/enroll/certificates.ts';
import { loadBytes, loadCertificate, pinOf, storeCertificate } from '../../link/enroll/credentials.ts';
import {
  type EnrolledSecondary,
  holdsPin,
  pinsOf,
  type SecondaryRegistry,
  unrenewed,
} from '../../link/enroll/registry.ts';
import { type LinkCertificates, RETIRED_MAX } from '../../link/primary-link.ts';
import { rotationOf } from '../../link/rotation.ts';
import {
  messageIn,
  type RenewalCall,
  type RenewalFrame,
  type RenewalResponse,
  renewalFrame,
} from './exchange.ts';
import { followRotations, type RenewalDeps } from './follow-up.ts';

/** Several offers are kept, so that a delayed request cannot displace the one that the secondary has stored. */
const OFFERS_MAX = 4;
const LATER: RenewalResponse = { kind: 'later' };

export type IssuerParts<Row extends EnrolledSecondary> = {
  readonly registry: SecondaryRegistry<Row>;
  /** Loads the primary's stored certificates. Undefined once this cluster is fenced or demoted. */
  stored(tx: ReadTx): Promise<Certificates | undefined>;
  store(tx: Tx, certificates: Certificates): Promise<unknown>;
  /**
   * Whether this cluster's DR secondaries have all its stored data, after a bounded wait. Only for credentials that they would
   * use after a failover.
   */
  isInherited?(): Promise<boolean>;
  /**
   * Called when a secondary confirms new credentials. Any other process of it is connected with credentials that are no longer
   * valid.
   */
  confirmed(id: string, instanceId: string): void;
};

export class CredentialIssuer<Row extends EnrolledSecondary> {
  readonly #deps: RenewalDeps;
  readonly #setId: string;
  readonly #parts: IssuerParts<Row>;
  #certificates: Certificates;

  constructor(deps: RenewalDeps, row: Certificates & { readonly setId: string }, parts: IssuerParts<Row>) {
    this.#deps = deps;
    this.#setId = row.setId;
    this.#parts = parts;
    this.#certificates = certificatesIn(row);
  }

  get certificates(): Certificates {
    return this.#certificates;
  }

  /** Renews this primary's CA and server key after each root key rotation, until `scope` ends. */
  start(scope: Scope): void {
    followRotations(this.#deps, scope, 'the replication CA', (rotation, signal) =>
      this.#renewOwn(rotation, signal),
    );
  }

  /**
   * Handles a secondary's request for new credentials, or its confirmation of them. Returns undefined if the caller, whose key is
   * `pin`, is not enrolled or has another root key.
   */
  async answer(frame: RenewalFrame, pin: string, signal: Signal): Promise<RenewalFrame | undefined> {
    const { barrier } = this.#deps;
    const rotation = rotationOf(barrier);
    if (rotation === undefined) return undefined;
    const call = messageIn<RenewalCall>(this.#deps, rotation, utf8(pin), frame);
    const caller = call && (await barrier.read((tx) => this.#callerOf(tx, pin)));
    if (call === undefined || caller === undefined) return undefined;
    let answer = LATER;
    if (this.#certificates.rotation === rotation && (await this.#isInherited(signal))) {
      answer = await (call.kind === 'request'
        ? this.#offer(caller.id, pin, call.packageKey, rotation)
        : this.#confirm(pin, call.instanceId, rotation));
      if (!(await this.#isInherited(signal))) answer = LATER;
    }
    return renewalFrame(this.#deps, rotation, frame.mac, answer);
  }

  async #renewOwn(rotation: string | undefined, signal: Signal): Promise<boolean> {
    const { env, barrier } = this.#deps;
    const { registry } = this.#parts;
    if (this.#certificates.rotation === rotation) return true;
    if (!(await this.#isInherited(signal))) return false;
    const created = await createCertificates(this.#deps, this.#setId);
    await barrier.transact(async (tx) => {
      const before = await this.#parts.stored(tx);
      if (before === undefined || signal.aborted) return;
      const rows = await registry.list(tx);
      for (const row of rows) {
        if (row.primaryPin === undefined)
          registry.save(tx, { ...row, primaryPin: pinOf(env.crypto, before.server) });
      }
      // A secondary may be disconnected for any number of rotations.
      const needed = new Set(
        rows.flatMap((row) => [row, ...(row.offers ?? [])].map((one) => one.primaryPin)),
      );
      const retired = pairsIn(before).filter(
        ({ server }, at) => at < RETIRED_MAX || needed.has(pinOf(env.crypto, server)),
      );
      await this.#parts.store(tx, { ...created, retired });
      tx.afterCommit(() => {
        this.#certificates = { ...created, retired };
        env.log.named('replication').write('info', 'renewed the replication CA', { set: this.#setId });
      });
    });
    return true;
  }

  async #offer(id: string, pin: string, packageKey: string, rotation: string): Promise<RenewalResponse> {
    const { env, barrier } = this.#deps;
    const { authority, server } = this.#certificates;
    const identity = storeCertificate(await createSecondaryLeaf(env, loadCertificate(authority), id));
    const primaryPin = pinOf(env.crypto, server);
    const issued: LinkCertificates = { authority: authority.certificate, primaryPin, identity };
    const sealed = sealTo(env.crypto, loadBytes(packageKey), 'renewal', utf8(JSON.stringify(issued)));
    return barrier.transact(async (tx): Promise<RenewalResponse> => {
      const row = await this.#callerOf(tx, pin);
      if (row === undefined) return LATER;
      const earlier = (row.offers ?? []).toSorted((a, b) => Number(b.pin === pin) - Number(a.pin === pin));
      const offer = { pin: pinOf(env.crypto, identity), packageKey, rotation, primaryPin };
      this.#parts.registry.save(tx, { ...row, offers: [offer, ...earlier].slice(0, OFFERS_MAX) });
      return { kind: 'offer', sealed: toBase64(sealed) };
    });
  }

  #confirm(pin: string, instanceId: string, rotation: string): Promise<RenewalResponse> {
    const { env, barrier } = this.#deps;
    const { registry } = this.#parts;
    return barrier.transact(async (tx): Promise<RenewalResponse> => {
      const row = await this.#callerOf(tx, pin);
      if (row === undefined) return LATER;
      const offer = row.offers?.find((one) => one.pin === pin);
      if (offer !== undefined) {
        registry.save(tx, { ...row, ...offer, offers: undefined, firstPin: row.firstPin ?? row.pin });
        tx.afterCommit(() => {
          this.#parts.confirmed(row.id, instanceId);
          env.log
            .named('replication')
            .write('info', 'renewed the credentials of a secondary', { secondary: row.id });
        });
      }
      return { kind: 'confirmed', awaited: unrenewed(await registry.list(tx), rotation).flatMap(pinsOf) };
    });
  }

  async #callerOf(tx: ReadTx, pin: string): Promise<Row | undefined> {
    if ((await this.#parts.stored(tx)) === undefined) return undefined;
    return (await this.#parts.registry.list(tx)).find(
      (row) => row.usedBy !== undefined && holdsPin(row, pin),
    );
  }

  async #isInherited(signal: Signal): Promise<boolean> {
    return this.#parts.isInherited === undefined || orAborted(this.#parts.isInherited(), signal);
  }
}
