/**
 * Calls in both directions over a port. Calls and replies that are queued together travel in one message, a flat array with three
 * items for each:
 *
 *   call     id       name        arguments
 *   reply    -id      undefined   result
 *   failure  -id      'failed'    SentFailure
 */
import { messageOf } from '@holdfast/api/values';
import { PendingCalls } from '../../base/pending-calls.ts';
import { Fault, NeedsWriter, NotActive, Refusal } from '../../base/refusal.ts';
import { UnconfirmedWrite } from '../../replication/dr/safety/write-guard.ts';
import { DamagedData } from '../../storage/engine/engine.ts';
import { Conflict } from '../../storage/ledger/ledger.ts';
import type { Port } from './port.ts';

type Calls = Readonly<Record<string, (...input: never[]) => Promise<unknown>>>;

/** Handles a call from the other side. */
export type Dispatch<Own extends Calls> = <Name extends keyof Own>(
  name: Name,
  input: Parameters<Own[Name]>,
) => Promise<unknown>;

const ITEMS = 3;
const FAILED = 'failed';

export class Channel<Own extends Calls, Other extends Calls> {
  readonly #port: Port;
  readonly #dispatch: Dispatch<Own>;
  readonly #pending = new PendingCalls();
  #outgoing: unknown[] = [];
  #nextMessage = 0;
  #isClosed = false;

  constructor(port: Port, dispatch: Dispatch<Own>) {
    this.#port = port;
    this.#dispatch = dispatch;
    // Only the Channel of the other side sends on this port.
    port.listen((message) => this.#receive(message as readonly unknown[]));
  }

  /** Number of the message that a call joins now. Until that changes, the call's arguments are not cloned and may grow. */
  get nextMessage(): number {
    return this.#nextMessage;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  call<Name extends keyof Other & string>(
    name: Name,
    ...input: Parameters<Other[Name]>
  ): ReturnType<Other[Name]> {
    const reply = new Promise((resolve, reject) => {
      if (this.#isClosed) return reject(threadEndedFault());
      this.#queue(this.#pending.add({ resolve, reject }), name, input);
    });
    // The other side replies with what its function of this name returns.
    return reply as ReturnType<Other[Name]>;
  }

  /** Closes the channel after the other side has exited. Pending calls fail, and its last messages are ignored. */
  close(): void {
    this.#isClosed = true;
    this.#pending.rejectAll(threadEndedFault);
  }

  #queue(id: number, tag: string | undefined, content: unknown): void {
    if (this.#outgoing.push(id, tag, content) === ITEMS) this.#port.later(this.#flush);
  }

  readonly #flush = (): void => {
    const message = this.#outgoing;
    this.#outgoing = [];
    this.#nextMessage += 1;
    if (!this.#isClosed) this.#port.send(message);
  };

  /** The casts follow the table in the header. */
  #receive(message: readonly unknown[]): void {
    for (let at = 0; at < message.length && !this.#isClosed; at += ITEMS) {
      const id = message[at] as number;
      const content = message[at + 2];
      if (id > 0) {
        this.#dispatch(message[at + 1] as keyof Own, content as Parameters<Own[keyof Own]>).then(
          (result) => this.#queue(-id, undefined, result),
          (failure: unknown) => this.#queue(-id, FAILED, packFailure(failure)),
        );
        continue;
      }
      const pending = this.#pending.take(-id);
      if (message[at + 1] === FAILED) pending?.reject(unpackFailure(content as SentFailure));
      else pending?.resolve(content);
    }
  }
}

/** Runs the function `name` of `calls`. */
export function invoke<Own extends Calls, Name extends keyof Own>(
  calls: Own,
  name: Name,
  input: Parameters<Own[Name]>,
): Promise<unknown> {
  // `input` has the parameters of this very function, which the compiler cannot relate.
  return (calls[name] as (...given: typeof input) => Promise<unknown>)(...input);
}

function threadEndedFault(): Fault {
  return new Fault('the other thread has ended');
}

// Serializes errors between threads. Cloning would lose the class of an error, on which the kernel's decisions depend.
// `needs-writer` means that the main thread must run the request, and `uncovered` that the DR secondaries have not confirmed a
// write.

type SentFailure =
  | { readonly kind: 'conflict' | 'needs-writer' | 'not-active' }
  | { readonly kind: 'refusal' | 'uncovered'; readonly status: number; readonly errors: readonly string[] }
  | { readonly kind: 'fault' | 'damaged'; readonly message: string };

function packFailure(failure: unknown): SentFailure {
  if (failure instanceof Conflict) return { kind: 'conflict' };
  if (failure instanceof NeedsWriter) return { kind: 'needs-writer' };
  if (failure instanceof NotActive) return { kind: 'not-active' };
  if (failure instanceof DamagedData) return { kind: 'damaged', message: failure.message };
  if (!(failure instanceof Refusal)) return { kind: 'fault', message: messageOf(failure) };
  const { status, errors } = failure;
  return { kind: failure instanceof UnconfirmedWrite ? 'uncovered' : 'refusal', status, errors };
}

function unpackFailure(sent: SentFailure): Error {
  switch (sent.kind) {
    case 'conflict':
      return new Conflict('something that was read has changed');
    case 'needs-writer':
      return new NeedsWriter();
    case 'not-active':
      return new NotActive();
    case 'refusal':
      return new Refusal(sent.status, sent.errors);
    case 'uncovered':
      return new UnconfirmedWrite(sent.status, sent.errors);
    case 'damaged':
      return new DamagedData(sent.message);
    case 'fault':
      return new Fault(sent.message);
  }
}
