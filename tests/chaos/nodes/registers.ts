/** Clients that read, write and check-and-set the same few keys through all nodes, and record the responses. */
import type { AnyJson } from '../../../tools/cluster/api.ts';
import type { Operation } from '../linearizable.ts';
import type { Random } from '../random.ts';

type Written = { readonly data: { readonly value: string }; readonly options: { readonly cas?: number } };

/** Sends one node a request for a versioned secret: a read, or with `body` a write. Returns undefined if there was no response. */
export type SendToNode = (
  key: string,
  body?: Written,
) => Promise<{ readonly status: number; readonly json: AnyJson } | undefined>;

/** Each client sticks to one node, so that a paused node blocks only its own clients. */
const CLIENTS_A_NODE = 2;
const KEYS: readonly string[] = ['x', 'y'];
const PAUSE_MS_MAX = 50;

export class Registers {
  readonly history: Operation[] = [];
  readonly #doors: readonly SendToNode[];
  readonly #random: Random;
  readonly #sleep: (ms: number) => Promise<void>;
  readonly #running: Promise<void>[] = [];
  /** A logical clock: each call and each response gets its own tick. */
  #moment = 0;
  #clients = 0;
  #over = false;

  constructor(doors: readonly SendToNode[], random: Random, sleep: (ms: number) => Promise<void>) {
    this.#doors = doors;
    this.#random = random;
    this.#sleep = sleep;
    for (const door of doors) {
      for (let at = 0; at < CLIENTS_A_NODE; at++) this.#running.push(this.#run(door, this.#clients++));
    }
  }

  /** Stops the clients, and waits for their last responses. */
  async stop(): Promise<void> {
    this.#over = true;
    await Promise.all(this.#running);
  }

  /** Reads every key through every node at once. Returns whether all responded. */
  async readAll(): Promise<boolean> {
    const reads = this.#doors.flatMap((door) => KEYS.map((key) => this.#read(door, this.#clients++, key)));
    return !(await Promise.all(reads)).includes(undefined);
  }

  async #run(door: SendToNode, client: number): Promise<void> {
    const random = this.#random;
    /** The last version of each key that this client has seen. */
    const heard = new Map<string, number>();
    for (let at = 0; !this.#over; at++) {
      const key = random.pick(KEYS);
      const cas = random.chance(0.5) ? (heard.get(key) ?? 0) : undefined;
      const version = random.chance(0.4)
        ? await this.#read(door, client, key)
        : await this.#write(door, client, key, `${client}.${at}`, cas);
      if (version !== undefined) heard.set(key, version);
      await this.#sleep(random.between(1, PAUSE_MS_MAX));
    }
  }

  /** Reads a key, and returns its version if the response has one. */
  async #read(door: SendToNode, client: number, key: string): Promise<number | undefined> {
    const call = ++this.#moment;
    const answer = await door(key);
    if (answer?.status !== 200 && answer?.status !== 404) return undefined;
    const found = answer.status === 200 ? answer.json.data : undefined;
    const version: number = found?.metadata.version ?? 0;
    const value: string = found?.data.value ?? '';
    this.history.push({ client, key, kind: 'read', fate: 'done', value, version, call, end: ++this.#moment });
    return version;
  }

  async #write(
    door: SendToNode,
    client: number,
    key: string,
    value: string,
    cas: number | undefined,
  ): Promise<number | undefined> {
    const options = cas === undefined ? {} : { cas };
    const call = ++this.#moment;
    const { status, json } = (await door(key, { data: { value }, options })) ?? {};
    // A request that had no effect is left out, so a read that finds its value fails the check.
    if (status === 503 || status === 307) return undefined;
    const version: number | undefined = status === 200 ? json.data.version : undefined;
    const fate = status === 200 ? 'done' : status === 400 ? 'mismatch' : 'unknown';
    const end = ++this.#moment;
    this.history.push({
      client,
      key,
      kind: 'write',
      value,
      ...options,
      fate,
      version: version ?? 0,
      call,
      end,
    });
    return version;
  }
}
