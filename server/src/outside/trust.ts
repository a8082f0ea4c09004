/** Whom a TLS client trusts and what it presents, for the server and the command line. */
import type { SecureContext, SecureContextOptions } from 'node:tls';
import { isCertificate, pem, pemBlocks } from '@holdfast/api/pem';
import { RecentlyUsed } from '@holdfast/core/base/recently-used';
import type { TlsOptions } from './dial.ts';
import { keyPair } from './key-pair.ts';
import { systemCas } from './system-cas.ts';

export type Trust = Pick<
  SecureContextOptions,
  'minVersion' | 'maxVersion' | 'ciphers' | 'crl' | 'passphrase'
> & {
  /** PEM. Undefined trusts the CAs of this machine, and a text without a certificate trusts nobody. */
  readonly ca?: string | undefined;
  /** The client's certificate and key, as PEM. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** The name or IP address that the server's certificate must have, if not that of its host. */
  readonly serverName?: string | undefined;
  readonly skipVerify?: boolean | undefined;
};

/** CAs that are parsed in one turn of the event loop. All system CAs together take 40 ms. */
const CAS_PER_STEP = 10;
const CONTEXTS_MAX = 32;

/** A cache of the contexts that take several steps to build. */
const contexts = new RecentlyUsed<Promise<SecureContext>>(CONTEXTS_MAX);

/** Builds the TLS options. Throws Error for a certificate or key that cannot be used. */
export async function tlsOptions({ serverName, skipVerify, ...trust }: Trust = {}): Promise<TlsOptions> {
  return {
    secureContext: await contextFor(skipVerify ? { ...trust, ca: '' } : trust),
    rejectUnauthorized: !skipVerify,
    ...(serverName && { servername: serverName }),
  };
}

async function contextFor(trust: Trust): Promise<SecureContext> {
  const authorities =
    trust.ca === undefined
      ? await systemCas()
      : pemBlocks(trust.ca)
          .filter(isCertificate)
          .map(({ label, base64 }) => pem(label, base64));
  if (authorities.length <= CAS_PER_STEP) return build(trust, authorities);
  const name = process.getBuiltinModule('node:crypto').hash('sha256', JSON.stringify(trust));
  const context = contexts.get(name) ?? build(trust, authorities);
  contexts.set(name, context);
  return context;
}

/** As in Go, each certificate is an anchor, also an intermediate or the server's own, and a damaged one hides no other. */
async function build(
  { cert, key, passphrase, ...settings }: Trust,
  authorities: readonly string[],
): Promise<SecureContext> {
  const secureContext = process.getBuiltinModule('node:tls').createSecureContext({
    ...settings,
    ...((cert ?? key) !== undefined && keyPair(cert ?? '', key ?? '', passphrase)),
    // Start with no CAs, and add them in steps below. Passing them here would block the event loop, and omitting `ca` would trust
    // every public CA.
    ca: [],
    allowPartialTrustChain: true,
  });
  for (const [at, authority] of authorities.entries()) {
    if (at > 0 && at % CAS_PER_STEP === 0) await new Promise(setImmediate);
    secureContext.context.addCACert(authority);
  }
  return secureContext;
}
