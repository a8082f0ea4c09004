/**
 * Checks the way back: whether the primary reaches this DR secondary at the addresses that it advertises. Replication never uses
 * that route, but a switchover and a rejoin do. The secondary listens for a moment and asks the primary to call it. A TCP
 * connection would prove nothing, because a load balancer accepts any, and a pod's name also resolves at the other site. So the
 * primary compares the key that answers with that of the cluster that asked.
 */

import { WAY_BACK } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import type { Signal } from '../../../base/env.ts';
import type { Jobs } from '../../../base/jobs.ts';
import { CONNECT_MS_MAX, HEARTBEAT_MS, RECONNECT_REFUSED_MS } from '../../../base/limits.ts';
import { badRequest, Fault } from '../../../base/refusal.ts';
import { createScope, orAborted } from '../../../base/scope.ts';
import { SingleFlight } from '../../../base/single-flight.ts';
import type { DrContext } from '../../dr/context.ts';
import { callPrimary, Declined, type PeerRequestOf, type PeerResponses } from '../../dr/peer-rpc.ts';
import type { Link } from '../../dr/rows.ts';
import { peerPin } from '../../link/dial.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import { pairsIn, serverMaterial } from '../../link/enroll/certificates.ts';
import { pinOf } from '../../link/enroll/credentials.ts';
import { WAY_BACK_ALPN } from '../../link/network.ts';
import { clientMaterialOf } from '../../link/primary-link.ts';
import { reasonOf } from '../../skeleton/words.ts';
import { finding } from '../findings/table.ts';
import type { HostProbe } from './host-probe.ts';

/** What is known since this role started. `dueAt` is monotonic. */
type Known = { check?: Check; dueAt: number };

const INTERVAL_MS = 60_000;

export class WayBackProbe {
  readonly #dr: DrContext;
  readonly #host: HostProbe;
  readonly #running = new SingleFlight<void>();
  #known: Known = { dueAt: 0 };

  constructor(dr: DrContext, host: HostProbe) {
    this.#dr = dr;
    this.#host = host;
  }

  start(jobs: Jobs): void {
    jobs.every(HEARTBEAT_MS, {
      name: 'check the way back',
      failure: ['debug', 'could not check whether the primary reaches this cluster'],
      run: async (signal) => {
        if (this.#dr.deps.env.clock.monotonic() >= this.#known.dueAt) await orAborted(this.probe(), signal);
      },
    });
  }

  roleStarting(): void {
    this.#known = { dueAt: 0 };
  }

  /** The last result. While the primary cannot be asked, a failure stays, and a pass is no longer known. */
  checks(): readonly Check[] {
    const { check } = this.#known;
    return check && (check.state !== 'go' || this.#dr.state.view().connection === 'ready') ? [check] : [];
  }

  /** Asks the primary now, if this cluster streams from one. */
  async probe(): Promise<void> {
    const { state } = this.#dr;
    const row = state.row();
    const link = row.mode === 'secondary' ? row.link : undefined;
    if (link === undefined || state.view().connection !== 'ready' || state.view().state !== 'stream-wals')
      return;
    await this.#running.share(link.primaryPin, () => this.#ask(link, this.#known));
  }

  async #ask(link: Link, known: Known): Promise<void> {
    const { deps, state } = this.#dr;
    const retryIn = (ms: number) => {
      known.dueAt = deps.env.clock.monotonic() + ms;
    };
    retryIn(RECONNECT_REFUSED_MS);
    // The host probe binds the same port.
    await this.#host.refresh();
    try {
      const response = await this.#host.holdingPort(async () => {
        const listener = await deps.network.listen({
          alpn: WAY_BACK_ALPN,
          material: () => clientMaterialOf(link),
          accept: (connection) => connection.close(),
        });
        const request = { kind: 'call-back', primaryPin: link.primaryPin } as const;
        return callPrimary(deps, link, request, state.signal()).finally(() => listener.close());
      });
      if ('failures' in response) known.check = finding('no-way-back', response);
      else {
        known.check = WAY_BACK.go(`The primary reaches this cluster at ${response.reached}.`);
        retryIn(INTERVAL_MS);
      }
    } catch (error) {
      if (error instanceof Declined) retryIn(INTERVAL_MS);
      throw error;
    }
  }
}

/** On the primary: dials the addresses that the secondary `caller` advertises, until one answers with its key. */
export async function callBack(
  { deps: { env, network }, state }: DrContext,
  caller: { readonly id: string; readonly pin: string },
  { primaryPin }: PeerRequestOf<'call-back'>,
  parent: Signal,
): Promise<PeerResponses['call-back']> {
  const row = state.row();
  const session = state.sessions().find(({ id }) => id === caller.id);
  // The secondary may not have the certificates of the last root key rotation yet.
  const pair =
    row.mode === 'primary' && pairsIn(row).find(({ server }) => pinOf(env.crypto, server) === primaryPin);
  if (session === undefined || !pair) throw badRequest('this secondary does not follow it');
  const scope = createScope(parent);
  const options = { material: serverMaterial(pair), alpn: WAY_BACK_ALPN, timeoutMs: CONNECT_MS_MAX };
  const failures: string[] = [];
  const call = async (address: string) => {
    try {
      const connection = await network.connect(address, options, scope.signal);
      connection.close();
      if (peerPin(env, connection) !== caller.pin) throw new Fault(`another cluster answers at ${address}`);
      return { reached: address };
    } catch (error) {
      failures.push(reasonOf(error));
      throw error;
    }
  };
  const addresses = session.clusterAddresses.flatMap((address) => dialAddress(address) ?? []);
  return Promise.any(addresses.map(call))
    .catch(() => ({ failures: failures.sort() }))
    .finally(() => scope.end());
}
