/** Implements core's cryptography with node:crypto. The server and the simulation both use it. */
import type { Crypto } from '@holdfast/core/base/crypto';
import type { Env } from '@holdfast/core/base/env';
import type { Owner } from '@holdfast/core/base/shares';
import type { CryptoLibraries } from '../libraries/direct.ts';
import { librariesOf, threadLibraries } from '../libraries/threaded.ts';
import { threadCiphers } from './ciphers.ts';
import {
  p521FromPkcs8,
  p521Generate,
  p521Sign,
  p521ToPkcs8,
  p521Verify,
  x25519Generate,
  x25519Shared,
} from './curves.ts';
import { onThread } from './key-threads.ts';
import { spkiFingerprint, threadKeys } from './keys.ts';
import { passwordHash, passwordMatches } from './password.ts';
import { aeadKey, crc32, digest, hkdf, longTextMac, macKey, sha256, textMac } from './symmetric.ts';

/**
 * Creates the implementation. It is stateless, except for the queues of password hashing and key operations, which all instances
 * share.
 */
export function nodeCrypto(
  libraries: CryptoLibraries = threadLibraries,
  runFor: typeof onThread = onThread,
  owner: Owner = [],
): Crypto {
  const run: typeof onThread = (name, input, asker) => runFor(name, input, asker, owner);
  const { createAuthority, createLeaf, pgpEncrypt, pgpFingerprint } = libraries;
  return {
    keys: threadKeys(run),
    ciphers: threadCiphers(run),
    sha256,
    crc32,
    digest,
    aeadKey,
    macKey,
    textMac,
    longTextMac,
    hkdf,
    passwordHash: (password, cost, asker) => passwordHash(password, cost, asker, owner),
    passwordMatches: (password, hash, address, signal) =>
      passwordMatches(password, hash, address, signal, owner),
    p521Generate,
    p521Sign,
    p521Verify,
    p521ToPkcs8,
    p521FromPkcs8,
    x25519Generate,
    x25519Shared,
    createAuthority,
    createLeaf,
    spkiFingerprint,
    pgpEncrypt,
    pgpFingerprint,
  };
}

/** The cryptography and libraries for one owner (a tenant), whose work counts against its share of the threads. */
export function threadsOf(owner: Owner): Pick<Env, 'crypto' | 'libraries'> {
  const libraries = librariesOf(owner);
  return { crypto: nodeCrypto(libraries, onThread, owner), libraries };
}
