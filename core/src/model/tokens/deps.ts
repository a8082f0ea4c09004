import type { Env } from '../../base/env.ts';
import type { BarrierCipher } from '../../storage/barrier/cipher.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { MountEntry } from '../mounts/mount.ts';
import type { TokenEntry } from './token.ts';

export type TokenDeps = {
  readonly env: Env;
  readonly cipher: BarrierCipher;
  /**
   * The token text that a wrapping JWT stands for (its `jti`), undefined when its signature is not ours.
   * `wrapping/jwt.ts` has it (`jwtTokenText`); without it a JWT is an unknown token.
   */
  readonly jwtTokenText?: (tx: ReadTx, deps: TokenDeps, jwt: string) => Promise<string | undefined>;
  /** Without it, a failover assumes the renewal of every renewable token and lease. */
  readonly issuers?: Issuers;
};

/** What the stored users and roles say about a renewal. No external service is asked. */
export type Issuers = {
  refuseToken(tx: ReadTx, token: TokenEntry): Promise<boolean>;
  refuseLease(tx: ReadTx, mount: MountEntry, internal: Readonly<Record<string, unknown>>): Promise<boolean>;
};

export type IssuerDeps = Pick<TokenDeps, 'issuers'>;
