/**
 * A request to run a DR workflow: failover, switchover, failback or follow. An operator's tokens are never stored: each attempt
 * supplies them again.
 */

import type { Report, Workflow } from '@holdfast/api/failover';
import type { Link } from '../../dr/rows.ts';
import type { Claim } from '../../dr/witness/view.ts';
import type { ConnectOptions } from '../../link/enroll/unwrap.ts';

/**
 * What authorizes an automatic run in place of an operator's tokens. For a failover it is `claim`: this cluster has claimed the
 * primary role at the witness. For the rejoin afterwards it is `link`: the new primary's address and TLS credentials, which the
 * clusters exchanged before the failover.
 */
type Automatic = { readonly claim?: Claim; readonly link?: Link | undefined };

export type WorkflowRequest = {
  readonly workflow: Workflow;
  /** Name or ID of the intended cluster; '' accepts any. */
  readonly cluster: string;
  readonly force: boolean;
  readonly withoutWitness: boolean;
  readonly automatic?: Automatic;
  readonly primaryClusterAddr: string;
  /**
   * An operator's token for the cluster to follow, used to request an activation token. It is not needed if `connect` already has
   * one.
   */
  readonly primaryToken: string;
  readonly connect: ConnectOptions;
  /** The secondary ID to register; '' keeps the last one, or uses the name of this cluster. */
  readonly id: string;
  /** Who started the run, for the report. `holder` is the display name of the caller's token. */
  readonly orderedBy: string;
  readonly holder?: string | undefined;
  /** Checks the operator's token again, because the role may have changed while the request was queued. */
  readonly authorize: () => Promise<unknown>;
};

export type RunWorkflow = (request: WorkflowRequest) => Promise<Report>;

/** Builds the request of an automatic run. It overrides nothing, and is authorized by the operator who enabled automatic failover. */
export function automaticRequest(workflow: 'failover' | 'follow', automatic: Automatic): WorkflowRequest {
  return {
    workflow,
    automatic,
    cluster: '',
    force: false,
    withoutWitness: false,
    primaryClusterAddr: '',
    primaryToken: '',
    connect: {
      token: undefined,
      primaryApiAddr: '',
      caFile: '',
      caPath: '',
      caCert: '',
      clientCertPem: '',
      clientKeyPem: '',
    },
    id: '',
    orderedBy: 'automatic failover',
    authorize: async () => undefined,
  };
}
