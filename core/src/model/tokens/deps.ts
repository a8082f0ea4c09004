/** What the token functions need from the layers above them. */
import type { Env } from '../../base/env.ts';
import type { BarrierCipher } from '../../storage/barrier/cipher.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { MountEntry } from '../mounts/mount.ts';
import type { TokenEntry } from './token.ts';

export type TokenDeps = {
  readonly env: Env;
  readonly cipher: BarrierCipher;
  /** Returns the token inside a wrapping JWT, or undefined if this cluster did not sign it. If absent, no JWT is a token. */
  readonly jwtTokenText?: (tx: ReadTx, deps: TokenDeps, jwt: string) => Promise<string | undefined>;
  /** If absent, a renewal is assumed after a failover even where its user or role would refuse it. */
  readonly issuers?: Issuers;
};

/** Tells whether the user or role that issued a token or lease would refuse its renewal. It reads only storage. */
export type Issuers = {
  refuseToken(tx: ReadTx, token: TokenEntry): Promise<boolean>;
  refuseLease(tx: ReadTx, mount: MountEntry, internal: Readonly<Record<string, unknown>>): Promise<boolean>;
};

export type IssuerDeps = Pick<TokenDeps, 'issuers'>;
