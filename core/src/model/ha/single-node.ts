/** The HA state of a node with storage of its own: it is the only member, and it cannot lose its leadership. */

import type { Member, NodeInfo } from './nodes.ts';
import type { HaState } from './state.ts';

export type SingleNodeDeps = {
  readonly config: {
    readonly apiAddress: string;
    readonly clusterAddress: string;
    readonly apiLevel: string;
  };
  /** As in sys/host-info. */
  readonly hostInfo: () => Promise<Readonly<Record<string, unknown>>>;
};

export class SingleNode implements HaState {
  readonly database: HaState['database'] = {
    isUnreachable: () => false,
    code: '',
    orUnreachable: (work) => work,
    problem: '',
  };
  readonly #deps: SingleNodeDeps;

  constructor(deps: SingleNodeDeps) {
    this.#deps = deps;
  }

  leader(): NodeInfo {
    const { apiAddress, clusterAddress, apiLevel } = this.#deps.config;
    return { id: '', hostname: '', apiAddress, clusterAddress, version: apiLevel };
  }

  async members(): Promise<readonly Member[]> {
    const host = (await this.#deps.hostInfo())['host'];
    const name = typeof host === 'object' && host !== null && 'hostname' in host ? host.hostname : undefined;
    const hostname = typeof name === 'string' ? name : '';
    return [{ ...this.leader(), hostname, active: true, lastEchoAgoMs: 0 }];
  }

  confirmLease(): undefined {
    return undefined;
  }

  commitFailure(failure: unknown): unknown {
    return failure;
  }
}
