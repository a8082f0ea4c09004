/**
 * Prevents split brain after a promotion or restore (R8). The new primary announces its epoch to its former primary until that
 * one follows it. It also answers the calls of that primary's other secondaries (its siblings), and asks them whether one of them
 * was promoted too. For a cluster that was restored on a new server, the original is the cluster that the snapshot came from. The
 * stored role (the row) has links, that is addresses and credentials, to these peers: `announceTo` to a former primary that has
 * not rejoined, `original` to the original, and `formerly` to this cluster's last primary. `successorsAt` lists the addresses of
 * the siblings.
 */

import type { Signal } from '../../../base/env.ts';
import { RECONNECT_MS_MAX } from '../../../base/limits.ts';
import type { Scope } from '../../../base/scope.ts';
import { peerPin } from '../../link/dial.ts';
import type { AlternateIdentity, Connection } from '../../link/network.ts';
import { clientMaterialOf, linkWithPin, retiredLinks } from '../../link/primary-link.ts';
import { announce } from '../../skeleton/announcer.ts';
import type { DrParts } from '../parts.ts';
import { welcomeTo } from '../protocol/greeting.ts';
import type { Hello } from '../protocol/handshake.ts';
import type { Link, PrimaryRow } from '../rows.ts';
import { type AnnounceDeps, announcementOf, announceToCaller } from './announce.ts';
import { linkToOriginal } from './ask-original.ts';
import { threatOfOriginal } from './copy.ts';
import type { ClusterFencer } from './fencer.ts';
import { handleSiblingCall, querySiblings, threatOfSibling } from './siblings.ts';

export class FormerPeers {
  readonly #parts: DrParts;
  /** The row at the start of the role. */
  readonly #row: PrimaryRow;
  readonly #fencer: ClusterFencer;
  readonly #scope: Scope;

  constructor(parts: DrParts, row: PrimaryRow, fencer: ClusterFencer, scope: Scope) {
    this.#parts = parts;
    this.#row = row;
    this.#fencer = fencer;
    this.#scope = scope;
  }

  start(): void {
    for (const former of this.#announcements()) announce(former.env, this.#scope, announcementOf(former));
    if (this.#row.formerly?.successorsAt === undefined) return;
    this.#scope.run(
      async (signal) => {
        for (;;) {
          await this.askSiblings().catch(
            this.#errorLogger('warn', 'could not act on the promotion of another secondary; retrying'),
          );
          await this.#parts.deps.env.timers.sleep(RECONNECT_MS_MAX, signal);
        }
      },
      this.#errorLogger('error', 'stopped asking whether another secondary was promoted'),
    );
  }

  /**
   * One bounded round of calls to the other secondaries of the former primary. Fences this cluster if one of them was promoted to
   * an epoch that outranks its own.
   */
  async askSiblings(): Promise<void> {
    const { deps, store } = this.#parts;
    const { ledger } = deps.barrier;
    const row = store.row();
    if (row.mode !== 'primary' || row.fence !== undefined || row.formerly?.successorsAt === undefined) return;
    await querySiblings(
      this.#announceDepsFor(row.formerly),
      row.formerly.successorsAt,
      async (welcome) => {
        const threat = threatOfSibling({ epochs: ledger.epochs(), head: ledger.head() }, welcome);
        if (threat !== undefined) await this.#fencer.fence(threat, welcome);
      },
      this.#scope.signal,
    );
  }

  /** A secondary has connected. If it is the former primary, the next start need not announce anything to it. */
  joined(clusterId: string): void {
    const { store } = this.#parts;
    const isLinkToCluster = (link: Link | undefined) => link?.primaryClusterId === clusterId;
    const row = store.row();
    if (row.mode !== 'primary' || !(isLinkToCluster(row.announceTo) || isLinkToCluster(row.original))) return;
    const forget = (stored: PrimaryRow): PrimaryRow => ({
      ...stored,
      ...(isLinkToCluster(stored.announceTo) && { announceTo: undefined }),
      // Other copies of the original may still ask for its successor.
      ...(isLinkToCluster(stored.original) && {
        original: undefined,
        formerly: stored.formerly ?? stored.original,
      }),
    });
    this.#scope.run(
      () => store.amend('primary', forget),
      this.#errorLogger(
        'warn',
        'could not record that the old primary has rejoined; the announcements go on',
      ),
    );
  }

  /**
   * Returns the second TLS identity of this cluster's listener: the certificate that it had as a secondary. The former primary
   * and its other secondaries use it to find out who was promoted. Undefined when this cluster is fenced or has no former
   * primary.
   */
  successorIdentity(): AlternateIdentity | undefined {
    const { fence, formerly, successorCertificates = [] } = this.#row;
    const former = this.#announcements()[0] ?? (formerly && this.#announceDepsFor(formerly));
    if (fence !== undefined || former === undefined || this.#isSpared(former)) return undefined;
    const retired = [...retiredLinks(former.link), ...successorCertificates].map(clientMaterialOf);
    return {
      material: { ...clientMaterialOf(former.link), retired },
      accept: (connection) =>
        this.#scope.run(
          (signal) => this.#handleCall(former, connection, signal).finally(() => connection.close()),
          this.#errorLogger('debug', 'could not answer a call for the successor'),
        ),
    };
  }

  /** The caller is the former primary, or another of its secondaries. */
  #handleCall(former: AnnounceDeps, connection: Connection, signal: Signal): Promise<void> {
    const { deps, store, observer } = this.#parts;
    const { env, barrier } = deps;
    const { identity } = former;
    const link = linkWithPin(former.link, peerPin(env, connection));
    if (link !== undefined) return announceToCaller({ ...former, link }, connection, signal);
    const welcome = (hello: Hello) =>
      store.role() === 'primary' && !this.#fencer.isFenced()
        ? welcomeTo(hello, { env, barrier, self: identity, software: identity.software })
        : undefined;
    return handleSiblingCall(former, connection, welcome, (channel, frame) =>
      observer.handleRpc(channel, frame, signal),
    );
  }

  /** The announcements to make: first to the original of a restored copy, then to this cluster's former primary. */
  #announcements(): readonly AnnounceDeps[] {
    const row = this.#row;
    if (row.fence !== undefined) return [];
    const original =
      row.original ?? (row.copyOf && linkToOriginal(this.#parts.deps.env.crypto, row, row.copyOf));
    return [
      original && { ...this.#announceDepsFor(original), threat: () => threatOfOriginal(this.#parts) },
      row.announceTo && this.#announceDepsFor(row.announceTo),
    ].flatMap((announcement) =>
      announcement === undefined || this.#isSpared(announcement) ? [] : [announcement],
    );
  }

  /** A copy tells the clusters of its original of no epoch, because that would fence them (R62). */
  #isSpared({ link }: AnnounceDeps): boolean {
    return this.#parts.copyState.sharesCluster(link.primaryClusterId);
  }

  #announceDepsFor(link: Link): AnnounceDeps {
    const { env, network, barrier } = this.#parts.deps;
    const { self } = this.#parts;
    const identity = {
      ...self.identity(this.#row.setId),
      // The former primary rejoins at these addresses.
      get clusterAddresses() {
        return self.addresses().clusterAddresses;
      },
    };
    return {
      env,
      network,
      barrier,
      identity,
      link,
      fence: (threat, from) => this.#fencer.fence(threat, from),
    };
  }

  #errorLogger(level: 'debug' | 'warn' | 'error', message: string): (error: unknown) => void {
    return (error) => this.#parts.log.write(level, message, { error: String(error) });
  }
}
