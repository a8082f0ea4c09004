/** How a cluster unwraps an activation token at its primary's API. */
import type { Json } from '../../../model/logical/request.ts';

/** An activation token, and how to reach and trust the primary's API. */
export type ConnectOptions = {
  readonly token: string | undefined;
  readonly primaryApiAddr: string;
  readonly caFile: string;
  readonly caPath: string;
  /** PEM, as an alternative to files on the server. */
  readonly caCert: string;
  readonly clientCertPem: string;
  readonly clientKeyPem: string;
};

/** The primary's API responded to the unwrap call with an error status. */
export class UnwrapRefused extends Error {
  override readonly name = 'UnwrapRefused';
  readonly status: number;
  readonly reason: string;
  constructor(status: number, reason: string) {
    super(`status ${status} ${reason}`);
    this.status = status;
    this.reason = reason;
  }
}

/**
 * PUT `<apiAddress>/v1/sys/wrapping/unwrap` with `token`; resolves with the `data` of the response. Rejects with UnwrapRefused
 * for another status, with Error (whose message may be shown) when it was not reached.
 */
export type UnwrapAtPrimary = (
  request: Omit<ConnectOptions, 'token' | 'primaryApiAddr'> & {
    readonly apiAddress: string;
    readonly token: string;
  },
) => Promise<Json>;
