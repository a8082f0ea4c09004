/**
 * A `DrObserver` that forwards each call to the real one. That one is built on top of the DR layer, so it can be attached only
 * after the layer exists.
 */
import { assert } from '../../base/assert.ts';
import type { DrObserver } from './context.ts';

export class ObserverSlot implements DrObserver {
  #observer: DrObserver | undefined;

  attach(observer: DrObserver): void {
    assert(this.#observer === undefined, 'one observer is attached');
    this.#observer = observer;
  }

  readonly started: DrObserver['started'] = (signal) => this.#attached().started(signal);
  readonly roleStarting: DrObserver['roleStarting'] = () => this.#attached().roleStarting();
  readonly secondaryGreeted: DrObserver['secondaryGreeted'] = (hello) =>
    this.#attached().secondaryGreeted(hello);
  readonly secondaryConnected: DrObserver['secondaryConnected'] = () => this.#attached().secondaryConnected();
  readonly secondaryRevoked: DrObserver['secondaryRevoked'] = (id) => this.#attached().secondaryRevoked(id);
  readonly peers: DrObserver['peers'] = () => this.#attached().peers();
  readonly event: DrObserver['event'] = (...event) => this.#attached().event(...event);
  readonly isTestingForFailover: DrObserver['isTestingForFailover'] = () =>
    this.#attached().isTestingForFailover();
  readonly failoverObstacle: DrObserver['failoverObstacle'] = () => this.#attached().failoverObstacle();
  readonly failOver: DrObserver['failOver'] = (claim) => this.#attached().failOver(claim);
  readonly wouldFailOver: DrObserver['wouldFailOver'] = (outage) => this.#attached().wouldFailOver(outage);
  readonly reportsDigest: DrObserver['reportsDigest'] = () => this.#attached().reportsDigest();
  readonly handleRpc: DrObserver['handleRpc'] = (...call) => this.#attached().handleRpc(...call);
  readonly stopped: DrObserver['stopped'] = () => this.#attached().stopped();

  #attached(): DrObserver {
    assert(this.#observer !== undefined, 'an observer is attached before the start');
    return this.#observer;
  }
}
