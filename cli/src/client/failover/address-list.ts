/**
 * Several addresses of one replication set. Requests go to the serving cluster with the highest epoch.
 *
 * Invariants
 *   -  A request goes only to a listed address, and only after a probe of it. A redirect starts a new probe.
 *   -  No cluster is used whose epoch is lower than one seen before.
 *   -  A write is repeated only if it certainly did nothing.
 *   -  A command that has written stays in that epoch: the next one may lack what it wrote.
 */
import { RequestError } from '../../failure.ts';
import type { Host } from '../../host.ts';
import { type Address, addressLabel } from '../address.ts';
import { pauseBeforeRetry } from '../transport.ts';
import { areUnrelated, type Choice, choose } from './choose.ts';
import { highestOf, isLower, SeenEpochs } from './epochs.ts';
import { checkWrite } from './one-server.ts';
import { type OpenNode, type Probe, type ProbeSettings, probe } from './probe.ts';
import { repeatAfter } from './repeat.ts';

/** For a probe while no address serves. */
const PROBE_MS_MAX = 5000;
/** Once one serves, the others have this long to report a higher epoch. TCP repeats a lost SYN after 1 s. */
const RIVALS_MS_MAX = 2000;
/** The same under an exclusive write lease, which rules a higher epoch out. It still reveals a wrong list. */
const RIVALS_UNDER_LEASE_MS_MAX = 250;
/** For a moment in a switchover, both clusters are secondaries. */
const ROUNDS_MAX = 8;
const ROUND_PAUSE_MS = 250;

const IN_DOUBT = 'The request may have been carried out, so it was not repeated.';

class NobodyServes extends RequestError {}

export class AddressList {
  readonly addresses: readonly Address[];
  readonly #settings: ProbeSettings;
  readonly #seen: SeenEpochs;
  /** Shared by the requests of a command, until one of them fails. */
  #choice: Promise<Choice> | undefined;
  #used: OpenNode | undefined;
  #hasWritten = false;

  constructor(host: Host, addresses: readonly Address[], settings: ProbeSettings) {
    this.addresses = addresses;
    this.#settings = settings;
    this.#seen = new SeenEpochs(host);
  }

  /** The same for any order of the addresses. */
  get text(): string {
    return this.addresses.map(addressLabel).sort().join(',');
  }

  /** Where the last request went. */
  get current(): Address | undefined {
    return this.#used?.address;
  }

  /** `attempt` sends the request once. Each of `retries` is another try of all addresses, after a pause. */
  async send<T>(
    { method, path, retries }: { readonly method: string; readonly path: string; readonly retries: number },
    attempt: (address: Address) => Promise<T>,
  ): Promise<T> {
    const isWrite = method !== 'GET';
    if (isWrite) checkWrite(this.addresses, path);
    for (let retry = 0; ; retry += 1) {
      try {
        return await this.#tryEach(isWrite, attempt);
      } catch (error) {
        if (!(error instanceof RequestError)) throw error;
        const repeat = error instanceof NobodyServes ? 'later' : repeatAfter(error, isWrite);
        if (repeat === 'in-doubt') error.message = `${error.message.trimEnd()}\n\n${IN_DOUBT}`;
        if (repeat !== 'never') this.#choice = undefined;
        if (repeat === 'never' || repeat === 'in-doubt' || retry >= retries) throw error;
      }
      await pauseBeforeRetry(this.#settings.transport, retry);
    }
  }

  /** No address gets the request twice. */
  async #tryEach<T>(isWrite: boolean, attempt: (address: Address) => Promise<T>): Promise<T> {
    const failures = new Map<Address, RequestError>();
    for (;;) {
      this.#choice ??= this.#find();
      const shared = this.#choice;
      const choice = await shared;
      if (choice.kind !== 'serving')
        throw choice.kind === 'none' ? new NobodyServes(choice.message) : new RequestError(choice.message);
      const node = choice.nodes.find(({ address }) => !failures.has(address));
      if (node === undefined) throw failures.get(choice.nodes[0].address);
      this.#use(node);
      try {
        const answer = await attempt(node.address);
        this.#hasWritten ||= isWrite;
        return answer;
      } catch (error) {
        if (!(error instanceof RequestError) || repeatAfter(error, isWrite) !== 'elsewhere') throw error;
        failures.set(node.address, error);
        if (this.#choice === shared) this.#choice = undefined;
      }
    }
  }

  #use(node: OpenNode): void {
    const before = this.#used ?? node;
    const [from, to] = [before, node].map(({ address }) => addressLabel(address));
    if (areUnrelated(before, node))
      throw new RequestError(`${from} and ${to} belong to different replication sets`);
    if (this.#hasWritten && isLower(before.epoch, node.epoch))
      throw new RequestError(
        `${to} became the primary during this command, and may lack what the command wrote to ${from}. Check the result there.`,
      );
    this.#used = node;
  }

  async #find(): Promise<Choice> {
    const deadline = performance.now() + Math.min(PROBE_MS_MAX, this.#settings.transport.timeoutMs);
    for (let round = 1; ; round += 1) {
      const probes = await this.#probeAll();
      const choice = choose(probes, this.#seen);
      const mayChangeSoon = choice.kind === 'none' && probes.some(({ kind }) => kind === 'open');
      const isLast = round === ROUNDS_MAX || performance.now() + ROUND_PAUSE_MS >= deadline;
      if (!mayChangeSoon || isLast) return choice;
      await this.#settings.transport.pause(ROUND_PAUSE_MS);
    }
  }

  async #probeAll(): Promise<readonly Probe[]> {
    const { timeoutMs, pause } = this.#settings.transport;
    const ended = new AbortController();
    const end = (): void => ended.abort();
    // A signal for each waiter: Node warns of more than ten listeners on one.
    const signal = (): AbortSignal => AbortSignal.any([ended.signal]);
    const endAfter = (ms: number): void => void pause(ms, signal()).then(end, end);
    endAfter(Math.min(PROBE_MS_MAX, timeoutMs));
    const probes = this.addresses.map(async (address) => {
      const found = await probe(this.#settings, address, signal());
      if (found.kind !== 'open') return found;
      this.#seen.note(found.setId, highestOf([found.epoch, found.fencedBy]));
      if (choose([found], this.#seen).kind === 'serving')
        endAfter(found.holdsExclusiveLease ? RIVALS_UNDER_LEASE_MS_MAX : RIVALS_MS_MAX);
      return found;
    });
    return Promise.all(probes).finally(end);
  }
}
