/**
 * Renews a secondary's replication credentials after a root key rotation: its certificate, its package key (to which the primary
 * encrypts secrets) and its pin of the primary's public key. The running session continues, because its TLS keys do not derive
 * from any of them.
 *
 * Invariant: it confirms new credentials only when they are durable, here and on the DR secondaries that inherit them.
 */

import { text, utf8 } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { sameJson } from '../../../base/json.ts';
import { Fault } from '../../../base/refusal.ts';
import { orAborted, type Scope } from '../../../base/scope.ts';
import { openBox } from '../../../base/sealed-box.ts';
import { dial } from '../../link/dial.ts';
import { loadBytes, pinOf, storeKeyPair } from '../../link/enroll/credentials.ts';
import { FrameCodec } from '../../link/frames/codec.ts';
import {
  type LinkCertificates,
  type PrimaryLink,
  RETIRED_MAX,
  retiredLinks,
} from '../../link/primary-link.ts';
import type { SkeletonDeps } from '../deps.ts';
import {
  messageIn,
  RENEWAL,
  type RenewalCall,
  type RenewalFrame,
  type RenewalResponse,
  renewalFrame,
} from './exchange.ts';
import { followRotations } from './follow-up.ts';

const CODEC = new FrameCodec<RenewalFrame>([RENEWAL]);

type Deps = Pick<SkeletonDeps, 'env' | 'barrier' | 'network'>;

export type RenewerParts = {
  readonly alpn: string;
  readonly instanceId: string;
  link(): PrimaryLink;
  /**
   * Stores a change of the link, which is the primary's address and this secondary's credentials. `link()` shows the change only
   * once it is stored.
   */
  store(change: Partial<PrimaryLink>): Promise<void>;
  /** Where the follower is connected, if it is. A replaced primary may answer at another address. */
  address(): string | undefined;
  /** Whether this cluster's DR secondaries have all its stored data, after a bounded wait. */
  isInherited?(): Promise<boolean>;
};

export class CredentialRenewer {
  readonly #deps: Deps;
  readonly #parts: RenewerParts;
  #wake: (() => void) | undefined;
  #isForgotten = false;

  constructor(deps: Deps, parts: RenewerParts) {
    this.#deps = deps;
    this.#parts = parts;
  }

  start(scope: Scope): void {
    this.#wake = followRotations(this.#deps, scope, 'the replication credentials', (rotation, signal) =>
      this.#step(rotation, signal),
    );
  }

  /** Call it after each connect: the primary may have started from an older disk, and lack the confirmation. */
  connected(): void {
    this.#wake?.();
  }

  /**
   * Call it when the primary does not recognize these credentials. The renewal then tries the previous ones, which a primary that
   * was restored from a backup may still know.
   */
  forgotten(): void {
    this.#isForgotten = true;
    this.#wake?.();
  }

  async #step(rotation: string | undefined, signal: Signal): Promise<boolean> {
    if (rotation === undefined) return true;
    const parts = this.#parts;
    if (this.#isForgotten) {
      this.#isForgotten = false;
      // The follower reports the problem, and calls again after its next attempt.
      for (const link of retiredLinks(parts.link())) {
        if (await this.#request(link, rotation, signal).catch(() => false)) break;
      }
    }
    if (parts.address() === undefined) return false;
    if (parts.link().rotation !== rotation) {
      if (!(await this.#isInherited(signal)) || !(await this.#request(parts.link(), rotation, signal)))
        return false;
    }
    if (!(await this.#isInherited(signal))) return false;
    const answer = await this.#call(
      parts.link(),
      rotation,
      { kind: 'confirm', instanceId: parts.instanceId },
      signal,
    );
    if (answer?.kind !== 'confirmed') return false;
    const { awaited } = answer;
    if (!sameJson(awaited, parts.link().awaited ?? [])) await parts.store({ awaited });
    return awaited.length === 0;
  }

  async #request(over: PrimaryLink, rotation: string, signal: Signal): Promise<boolean> {
    const { crypto } = this.#deps.env;
    const pair = crypto.x25519Generate();
    const packageKey = storeKeyPair(pair);
    const answer = await this.#call(
      over,
      rotation,
      { kind: 'request', packageKey: packageKey.publicKey },
      signal,
    );
    if (answer?.kind !== 'offer') return false;
    const opened = openBox(crypto, pair, 'renewal', loadBytes(answer.sealed));
    if (opened === undefined) throw new Fault('the renewed credentials could not be decrypted');
    const issued: LinkCertificates = JSON.parse(text(opened));
    const { authority, primaryPin, identity, retired = [] } = this.#parts.link();
    await this.#parts.store({
      ...issued,
      packageKey,
      rotation,
      retired: [{ authority, primaryPin, identity }, ...retired].slice(0, RETIRED_MAX),
    });
    return true;
  }

  /** Sends one renewal call on a new connection. Returns undefined if the primary has another root key by now. */
  async #call(
    link: PrimaryLink,
    rotation: string,
    call: RenewalCall,
    signal: Signal,
  ): Promise<RenewalResponse | undefined> {
    const { env, network } = this.#deps;
    const sent = renewalFrame(this.#deps, rotation, utf8(pinOf(env.crypto, link.identity)), call);
    const protocol = {
      alpn: this.#parts.alpn,
      codec: CODEC,
      hello: () => sent,
      welcomeIn: (frame: RenewalFrame | undefined) =>
        frame && messageIn<RenewalResponse>(this.#deps, rotation, sent.mac, frame),
    };
    const address = this.#parts.address();
    const { channel, welcome } = await dial(
      env,
      network,
      link,
      protocol,
      signal,
      address ? [address] : undefined,
    );
    channel.close();
    return welcome;
  }

  async #isInherited(signal: Signal): Promise<boolean> {
    return this.#parts.isInherited === undefined || orAborted(this.#parts.isInherited(), signal);
  }
}
