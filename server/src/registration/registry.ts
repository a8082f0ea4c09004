/** A service registry to which this node's state is published: the labels of its pod, or Consul. */
import type { Signal } from '@holdfast/core/base/env';

/**
 * The node state to register, as in sys/health. The active node of a DR secondary is active, as in Vault: it leads its own
 * cluster.
 */
export type ServiceState = {
  readonly initialized: boolean;
  readonly sealed: boolean;
  readonly active: boolean;
  readonly performanceStandby: boolean;
  /** The storage is open and holds no data. A node that starts or stops is not `initialized` either, but may have data. */
  readonly empty?: boolean;
};

/** The state before the storage is open, and after the server has stopped. */
export const NOT_SERVING: ServiceState = {
  initialized: false,
  sealed: true,
  active: false,
  performanceStandby: false,
};

/** Each call throws if the registry does not accept it. */
export interface Registry {
  /** Equal for two registries that write the same entry. */
  readonly entry: string;
  readonly refreshMs: number;
  publish(state: ServiceState, signal: Signal): Promise<void>;
  /** Confirms the state that was published last, every `refreshMs`. */
  refresh(state: ServiceState, signal: Signal): Promise<void>;
  withdraw(signal: Signal): Promise<void>;
}
