/**
 * Routes the CLI's requests when it is given several addresses of one replication set. Each address is first probed, without a
 * token, for its state and epoch. Requests then go to the serving cluster with the highest epoch.
 *
 * Invariants
 *   -  A request goes only to a listed address, and only after a probe of it. A redirect starts a new probe.
 *   -  No cluster is used whose epoch is lower than one seen before.
 *   -  A write is repeated only if it certainly did nothing.
 *   -  A command that has written stays in that epoch, because the next epoch may lack what it wrote.
 */
import { RequestError } from '../../failure.ts';
import type { Host } from '../../host.ts';
import { type Address, addressLabel } from '../address.ts';
import { ApiError, decodedErrors, Redirected, TransportError } from '../errors.ts';
import { pauseBeforeRetry } from '../transport.ts';
import { areUnrelated, type Choice, choose } from './choose.ts';
import { highestOf, isLower, SeenEpochs } from './epochs.ts';
import { checkWrite } from './one-server.ts';
import { type OpenNode, type Probe, type ProbeSettings, probe } from './probe.ts';

const IN_DOUBT = 'The request may have been carried out, so it was not repeated.';

class NobodyServes extends RequestError {}

/**
 * `elsewhere`: retry at another address. `later`: retry after a pause. `in-doubt`: do not retry, because the write may have
 * happened.
 */
type Repeat = 'elsewhere' | 'later' | 'never' | 'in-doubt';

const ON_SECONDARY = 'path disabled in replication DR secondary mode';

/**
 * Decides whether a failed request may be sent again. A write may be repeated only if it certainly had no effect. Classifies the
 * error of a failed request by whether, and where, the request may be retried.
 */
function repeatAfter(error: RequestError, isWrite: boolean): Repeat {
  const ifUnknown = isWrite ? 'in-doubt' : 'elsewhere';
  if (error instanceof Redirected) return 'elsewhere';
  if (error instanceof TransportError) return error.isUnsent ? 'elsewhere' : ifUnknown;
  if (!(error instanceof ApiError)) return 'never';
  const [text] = decodedErrors(error.body) ?? [];
  // The server's own 503 means that the request did not run. A proxy may send one after it has passed the request on.
  if (error.status === 503 ? text !== undefined : text === ON_SECONDARY) return 'elsewhere';
  if ([502, 503, 504].includes(error.status)) return ifUnknown;
  return (isWrite ? [412, 429] : [408, 412, 429, 500]).includes(error.status) ? 'later' : 'never';
}

const SURVEY_MS_MAX = 5000;
/** Once one address serves, the others have this long to report a higher epoch. TCP repeats a lost SYN after 1 s. */
const HIGHER_EPOCH_WAIT_MS = 2000;
/**
 * The shorter wait when the serving cluster holds an exclusive write lease, which rules out a higher epoch. It is still long
 * enough to reveal addresses of another replication set.
 */
const HIGHER_EPOCH_WAIT_UNDER_LEASE_MS = 250;
/** Until one address serves, unsealed nodes are probed again at this interval: an election or a promotion may be about to end. */
const ROUND_PAUSE_MS = 200;
const ROUNDS_MAX = 15;

/**
 * Probes all addresses in parallel, and decides how long to wait for them. Returns one probe for each address, and records their
 * epochs in `seen`.
 */
function survey(
  addresses: readonly Address[],
  settings: ProbeSettings,
  seen: SeenEpochs,
): Promise<readonly Probe[]> {
  const { timeoutMs, pause } = settings.transport;
  const ended = new AbortController();
  const served = new AbortController();
  const end = (): void => ended.abort();
  // A signal for each waiter: Node warns of more than ten listeners on one.
  const until = (...events: AbortController[]) => AbortSignal.any(events.map(({ signal }) => signal));
  const endAfter = (ms: number): void => void pause(ms, until(ended)).then(end, end);

  const probeOnce = async (address: Address): Promise<Probe> => {
    const found = await probe(settings, address, until(ended));
    if (found.kind !== 'open') return found;
    seen.note(found.setId, highestOf([found.epoch, found.fencedBy]));
    if (choose([found], seen).kind === 'serving') {
      served.abort();
      endAfter(found.holdsExclusiveLease ? HIGHER_EPOCH_WAIT_UNDER_LEASE_MS : HIGHER_EPOCH_WAIT_MS);
    }
    return found;
  };

  const probeUntilSettled = async (address: Address): Promise<Probe> => {
    let found = await probeOnce(address);
    const settled = until(ended, served);
    for (let round = 1; round < ROUNDS_MAX && found.kind === 'open'; round += 1) {
      await pause(ROUND_PAUSE_MS, settled).catch(() => undefined);
      if (settled.aborted) break;
      const next = await probeOnce(address);
      // A probe that was cut short may know less than the one before.
      if (!ended.signal.aborted || next.problem === undefined) found = next;
    }
    return found;
  };

  endAfter(Math.min(SURVEY_MS_MAX, timeoutMs));
  return Promise.all(addresses.map(probeUntilSettled)).finally(end);
}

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

  /** The addresses as one string, which is the same for any order of them. */
  get text(): string {
    return this.addresses.map(addressLabel).sort().join(',');
  }

  /** Where the last request went. */
  get current(): Address | undefined {
    return this.#used?.address;
  }

  /**
   * Sends a request to the serving cluster. `attempt` sends it once to one address. Each of `retries` is another try of all
   * addresses, after a pause.
   */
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

  /** Tries the nodes of the serving cluster in turn. No address gets the request twice. */
  async #tryEach<T>(isWrite: boolean, attempt: (address: Address) => Promise<T>): Promise<T> {
    const failures = new Map<Address, RequestError>();
    for (;;) {
      this.#choice ??= survey(this.addresses, this.#settings, this.#seen).then((probes) =>
        choose(probes, this.#seen),
      );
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

  /**
   * Records `node` as the one in use. Throws if it belongs to another replication set than the previous one, or has a later epoch
   * after this command has written.
   */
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
}
