import type { Env } from '../../base/env.ts';
import type { BarrierCipher } from '../../storage/barrier/cipher.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';

export type TokenDeps = {
  readonly env: Env;
  readonly cipher: BarrierCipher;
  /**
   * The token text that a wrapping JWT stands for (its `jti`), undefined when its signature is not ours.
   * `wrapping/jwt.ts` has it (`jwtTokenText`); without it a JWT is an unknown token.
   */
  readonly jwtTokenText?: (tx: ReadTx, deps: TokenDeps, jwt: string) => Promise<string | undefined>;
};
