/**
 * The primary's side of one handshake. A peer opens a connection with a hello, and gets a welcome or a refusal. This file gathers
 * the facts for `decideAdmission` and acts on the result. The peer's lineage proof shows that it has the replication set's keys.
 * A threat is evidence of another primary, and fences this one. A copy is a cluster that was restored from a snapshot of this
 * one, and presents the same certificate. In the startup check, a primary waits for its secondaries to confirm that none was
 * promoted.
 */

import { assert } from '../../../base/assert.ts';
import type { Signal } from '../../../base/env.ts';
import { CONNECT_MS_MAX } from '../../../base/limits.ts';
import { pairsIn } from '../../link/enroll/certificates.ts';
import { pinOf } from '../../link/enroll/credentials.ts';
import { holdsPin } from '../../link/enroll/registry.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import { rotationOf } from '../../link/rotation.ts';
import type { IncomingPeer } from '../../skeleton/cluster-port.ts';
import { reportLostRotation } from '../../skeleton/root-key/lost-rotation.ts';
import { hashAt } from '../../sync/fork.ts';
import { rowOfCopy } from '../fencing/copy.ts';
import type { Threat } from '../fencing/threat.ts';
import type { Frame } from '../protocol/frames.ts';
import { welcomeTo } from '../protocol/greeting.ts';
import type { Hello, Refuse, Welcome } from '../protocol/handshake.ts';
import { hasLineageProof } from '../protocol/lineage-proof.ts';
import { type AdmissionFacts, decideAdmission } from './admission.ts';
import { type Admitted, claimActivation, secondaryByPin } from './enrolment.ts';
import type { PrimaryParts } from './parts.ts';

export type Incoming = IncomingPeer<Frame> & { readonly isConnectedElsewhere: (hello: Hello) => boolean };

export class Handshake {
  readonly #parts: PrimaryParts;
  readonly #incoming: Incoming;

  constructor(parts: PrimaryParts, incoming: Incoming) {
    this.#parts = parts;
    this.#incoming = incoming;
  }

  /**
   * Runs the handshake. Undefined when no session follows: the peer was refused, made a peer RPC, or is a restored copy of this
   * cluster.
   */
  async run(signal: Signal): Promise<Admitted | undefined> {
    const { deps, identity, observer } = this.#parts;
    const { env, barrier } = deps;
    const { channel, first, pin } = this.#incoming;
    if (first?.kind === 'rpc') return observer.handleRpc(channel, first, signal).then(() => undefined);
    const hello = expectFrame(first, 'hello');
    const mineAtTheirHead = await hashAt(barrier.ledger, hello.head.index);
    const copy = pairsIn(this.#parts.row()).some(({ server }) => pinOf(env.crypto, server) === pin);
    // This process has dialled itself.
    if (copy && hello.instanceId === identity.instanceId) return undefined;
    const known = await secondaryByPin(barrier, pin);
    const proven = hasLineageProof(barrier, hello, known?.rotation);
    // Nothing is awaited between reading the facts and acting on them, so the fenced state cannot change in between.
    const facts = this.#factsOf(hello, known, { mineAtTheirHead, proven, copy });
    const admission = decideAdmission(hello, facts);
    if (admission.kind === 'threat') return this.#fence(hello, admission.threat, facts);
    if (admission.kind === 'refuse') return this.#refuse(hello, admission, facts);
    if (copy) return this.#respondToRestoredCopy(hello);
    return this.#admit({ secondary: admission.row, hello, proven });
  }

  #factsOf(
    hello: Hello,
    known: AdmissionFacts['row'],
    peer: Pick<AdmissionFacts, 'mineAtTheirHead' | 'proven' | 'copy'>,
  ): AdmissionFacts {
    const { deps, identity, fencer, copyState } = this.#parts;
    const { env, barrier } = deps;
    const [row, rotation] = [this.#parts.row(), rotationOf(barrier)];
    const { pin, isConnectedElsewhere } = this.#incoming;
    const formerRow =
      known === undefined ? row.formerSecondaries?.find((secondary) => holdsPin(secondary, pin)) : undefined;
    const former = peer.copy ? rowOfCopy(pin, hello) : formerRow;
    const needsKey =
      peer.copy || (formerRow !== undefined && (formerRow.isRetired || row.rotation !== rotation));
    return {
      ...peer,
      rotation,
      outdated: needsKey && !hasLineageProof(barrier, hello, rotation),
      setId: row.setId,
      clusterId: identity.clusterId,
      history: { epochs: barrier.ledger.epochs(), head: barrier.ledger.head() },
      fenced: fencer.isFenced(),
      row: known ?? former,
      former: former !== undefined,
      isOfOriginal: copyState.sharesSecondary((known ?? former)?.created ?? 0),
      elsewhere: isConnectedElsewhere(hello),
      features: barrier.ledger.features(),
      now: env.clock.now(),
    };
  }

  /** The fence is durable before the peer gets any response (R8). */
  async #fence(hello: Hello, threat: Threat, facts: AdmissionFacts): Promise<undefined> {
    assert(facts.proven, 'only a peer with a lineage proof can fence a primary');
    await this.#parts.fencer.fence(threat, hello);
    await this.#send({
      kind: 'refuse',
      code: 'fenced',
      text: 'this cluster has learned of a newer primary and is fenced',
    });
    return undefined;
  }

  async #refuse(
    hello: Hello,
    refusal: Refuse,
    { proven, former, row, outdated }: AdmissionFacts,
  ): Promise<undefined> {
    const { fencer, check, log } = this.#parts;
    const fenced = refusal.code === 'fenced';
    const announces = hello.purpose === 'announce';
    if (fenced) await fencer.stored();
    if (fenced && proven && announces && !outdated) fencer.noteSuccessor(hello);
    // A successor keeps announcing itself to a primary that is already fenced, which is no cause for a warning.
    log.write(fenced && announces ? 'debug' : 'warn', 'the primary refused a secondary', {
      secondary: hello.secondaryId,
      code: refusal.code,
      ...((refusal.code === 'version' || outdated) && { reason: refusal.text }),
    });
    // A former secondary that knows of no other primary has answered the startup check, though it may not follow.
    if (former && row !== undefined && proven && refusal.code === 'revoked') check.answered(row.id);
    const successor = fenced && proven ? fencer.successor() : undefined;
    await this.#send({ ...refusal, ...(successor !== undefined && { successor }) });
    return undefined;
  }

  /** The welcome tells a copy that its original still runs. */
  async #respondToRestoredCopy(hello: Hello): Promise<undefined> {
    this.#parts.log.write(
      'warn',
      'a server restored from a snapshot of this cluster asked whether it still runs',
      {
        address: this.#incoming.channel.connection.remoteAddress,
      },
    );
    await this.#welcome(hello);
    return undefined;
  }

  async #admit(admitted: Admitted): Promise<Admitted | undefined> {
    const { deps, identity, observer, check, formerPeers, guard, log } = this.#parts;
    const { secondary, hello, proven } = admitted;
    assert(
      secondary.id === hello.secondaryId,
      'a secondary is admitted only under the ID of its certificate',
    );
    // A full disk must not keep the old primary out. The failover report then keeps its lower bound.
    if (proven) await observer.secondaryGreeted(hello).catch(() => undefined);
    if (!(await claimActivation(deps.barrier, admitted))) {
      await this.#send({ kind: 'refuse', code: 'used', text: 'the activation token was already used' });
      return undefined;
    }
    // A hello on a connection that was closed meanwhile predates the current startup check, and does not answer it.
    if (proven && this.#incoming.isCurrent()) check.answered(secondary.id);
    formerPeers.joined(hello.clusterId);
    await reportLostRotation(
      { ...deps, recordEvent: observer.event },
      deps.barrier.rootKeyInfo().id,
      hello.rootKeyIds,
    );
    await guard.recount();
    await this.#welcome(hello);
    if (hello.software !== identity.software) {
      log.write('warn', 'a secondary runs another release', {
        secondary: secondary.id,
        release: hello.software,
      });
    }
    return admitted;
  }

  #welcome(hello: Hello): Promise<void> {
    const { deps, identity, self } = this.#parts;
    const { software, apiLevel, clusterId, clusterName } = identity;
    return this.#send(
      welcomeTo(hello, {
        ...deps,
        software,
        apiLevel,
        self: { clusterId, clusterName, ...self.addresses() },
      }),
    );
  }

  #send(frame: Welcome | Refuse): Promise<void> {
    return this.#incoming.channel.sendWithin(frame, CONNECT_MS_MAX);
  }
}
