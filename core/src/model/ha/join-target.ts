/** The target of a Raft join: a `retry_join` block, or the body of sys/storage/raft/join. */

/** Each is '' when it is not given. */
export type JoinTls = {
  readonly serverName: string;
  readonly caCert: string;
  readonly clientCert: string;
  readonly clientKey: string;
  /** Only from the configuration. They are read at each attempt, so renewed certificates need no restart. */
  readonly caCertFile: string;
  readonly clientCertFile: string;
  readonly clientKeyFile: string;
};

export type JoinTarget =
  | { readonly kind: 'address'; readonly address: string; readonly tls: JoinTls }
  | {
      readonly kind: 'discovery';
      /** The value of `auto_join`. It may hold credentials. */
      readonly query: string;
      readonly scheme: 'http' | 'https';
      readonly port: number;
      readonly tls: JoinTls;
    };

/** Vault's defaults of `auto_join_scheme` and `auto_join_port`. */
export const AUTO_JOIN_DEFAULTS = { scheme: 'https', port: 8200 } as const;
