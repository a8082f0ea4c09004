/**
 * A Raft cluster whose nodes run only a ledger, without a server on top. Its worlds are cheap, and reach every operation of the
 * storage directly. There is no lease: a node takes over when it sees no writer, so only the log's fence keeps two writers apart.
 */
import { messageOf } from '@holdfast/api/values';
import type { Timers } from '@holdfast/core/base/env';
import { createScope } from '@holdfast/core/base/scope';
import type { StandbyLedger } from '@holdfast/core/storage/ledger/standby-ledger';
import { type Node, SeveralNodes } from '../several-nodes.ts';
import type { Opened, Opening } from '../shared-store.ts';

/** The life of one ledger. */
export type Term = { readonly ledger: StandbyLedger; writes: boolean; isOver: boolean };

const POLL_MS = 250;

export class BareNodes extends SeveralNodes {
  /** Sealed nodes, which neither use their ledger nor campaign. */
  readonly sealed: Set<string> = new Set();
  readonly #terms = new WeakMap<Node, Term>();

  override get active(): Node | undefined {
    return [...this.nodes.values()].find((node) => this.termOf(node)?.writes);
  }

  /** Undefined while the node runs no requests. */
  termOf(node: Node | undefined): Term | undefined {
    const runs = node?.process.alive && !node.process.paused && !this.sealed.has(node.name);
    const term = runs ? this.#terms.get(node) : undefined;
    return term?.isOver ? undefined : term;
  }

  override async stepDown(): Promise<void> {
    const term = this.termOf(this.active);
    if (term !== undefined) term.isOver = true;
  }

  protected override async serve(node: Node, { env }: Opening, opened: Opened): Promise<void> {
    for (;;) {
      const ledger = await opened.storage.openLedger(createScope().signal);
      const term: Term = { ledger, writes: false, isOver: false };
      this.#terms.set(node, term);
      const reason = await Promise.race([
        this.#lead(node, term, opened, env.timers),
        ledger.advanced(Number.MAX_SAFE_INTEGER),
      ]).catch(messageOf);
      term.isOver = true;
      env.log.write('info', 'the term is over', { reason: reason ?? 'step-down' });
      opened.storage.retreat();
      await ledger.close();
    }
  }

  async #lead({ name }: Node, term: Term, { storage, consensus }: Opened, timers: Timers): Promise<void> {
    const isFit = () => !this.sealed.has(name) && consensus?.isVoter() && storage.whyNotLead() === undefined;
    const isVacant = () => this.active === undefined || this.database.cut.has(this.active.name);
    do await timers.sleep(this.random.between(0, 2 * POLL_MS));
    while (!term.isOver && !(isFit() && isVacant()));
    if (term.isOver) return;
    await term.ledger.write(await storage.acquire());
    term.writes = true;
    for (const other of this.nodes.values()) this.#deposeLater(other, term);
    while (!term.isOver && isFit()) await timers.sleep(POLL_MS);
  }

  /** Deposes the former writer after a delay, because an idle writer never runs into the fence. */
  #deposeLater(node: Node, successor: Term): void {
    const term = this.#terms.get(node);
    if (term === successor || !term?.writes) return;
    this.options.scheduler.after(this.random.between(0, 4000), () => {
      term.isOver = true;
    });
  }
}
