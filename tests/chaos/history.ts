/** The requests of clients and the responses that they got. The checks compare clusters against this history. */
import type { Outcome } from '../../tools/cluster/load.ts';

export type Event = {
  readonly kind: 'put' | 'token' | 'revoke';
  /** Path of a put; the token of the others, '' when its creation was not acknowledged. */
  readonly subject: string;
  readonly value: string;
  /** The name of the cluster that got the request. */
  readonly place: string;
  readonly outcome: Outcome;
  /**
   * Bounds on the index of its WAL entry: above the head seen before the request, and at most the head seen after the response.
   * Undefined if the head was not read.
   */
  readonly after?: number | undefined;
  readonly upTo?: number | undefined;
};

export class History {
  readonly events: Event[] = [];

  add(event: Event): void {
    this.events.push(event);
  }

  of(kind: Event['kind'], outcome?: Outcome): readonly Event[] {
    return this.events.filter((e) => e.kind === kind && (outcome === undefined || e.outcome === outcome));
  }

  count(outcome: Outcome): number {
    return this.events.filter((e) => e.outcome === outcome).length;
  }
}
