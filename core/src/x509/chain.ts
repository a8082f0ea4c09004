/**
 * The ways from a certificate to authorities that are trusted (RFC 5280, section 6), for clients that prove who they are.
 *
 * Every certificate in a chain is in its time, and every one above the leaf is an authority that may sign certificates, has
 * room below it, allows the names below it, and allows clients. Trusted ones are no exception.
 */
import { toHex } from '../base/bytes.ts';
import type { Env } from '../base/env.ts';
import type { Certificate } from './certificate.ts';
import { forbiddenName } from './constraints.ts';
import { isSignedBy } from './signature.ts';

/** From the leaf to a trusted one. */
export type Chain = readonly Certificate[];

export type Found = {
  readonly chains: readonly Chain[];
  /** Why there is none although the authority is known. */
  readonly wrong?: string;
};

/** Signatures checked for one leaf: many authorities of one name must not cost more. */
const SIGNATURES_MAX = 100;

const CLIENT_AUTHENTICATION = '1.3.6.1.5.5.7.3.2';
const ANY_USAGE = '2.5.29.37.0';

export function isSame(a: Certificate, b: Certificate): boolean {
  return a === b || toHex(a.der) === toHex(b.der);
}

/** `others` came with the leaf and are not trusted. */
export async function chainsFrom(
  env: Pick<Env, 'crypto'>,
  leaf: Certificate,
  { others, trusted }: { readonly others: readonly Certificate[]; readonly trusted: readonly Certificate[] },
  now: number,
): Promise<Found> {
  const inTime = timeMistake(leaf, now) ?? (leaf.isBeyondUs ? BEYOND_US : undefined);
  if (inTime !== undefined) return { chains: [], wrong: inTime };
  const chains: Chain[] = [];
  const mistakes: string[] = [];
  let signatures = 0;

  async function climb(below: Chain): Promise<void> {
    const last = below.at(-1) as Certificate;
    for (const [candidates, isEnd] of [
      [trusted, true],
      [others, false],
    ] as const) {
      for (const above of candidates) {
        if (toHex(above.subject) !== toHex(last.issuer) || below.some((one) => isSame(one, above))) continue;
        if (signatures++ >= SIGNATURES_MAX) return;
        if (!above.isAuthority || !above.signsCertificates) continue;
        if (!(await isSignedBy(env, last, above.publicKey))) continue;
        const mistake = mistakeAbove(above, below, now);
        if (mistake !== undefined) mistakes.push(mistake);
        else if (isEnd) chains.push([...below, above]);
        else await climb([...below, above]);
      }
    }
  }

  if (trusted.some((one) => isSame(one, leaf))) chains.push([leaf]);
  else await climb([leaf]);
  const usable = chains.filter((chain) => chain.every(allowsClients));
  if (usable.length > 0) return { chains: usable };
  const wrong = chains.length > 0 ? 'certificate specifies an incompatible key usage' : mistakes[0];
  return { chains: [], ...(wrong !== undefined && { wrong }) };
}

const BEYOND_US = 'unhandled critical extension';

function mistakeAbove(above: Certificate, below: Chain, now: number): string | undefined {
  if (above.isBeyondUs) return BEYOND_US;
  const late = timeMistake(above, now);
  if (late !== undefined) return late;
  // Authorities that signed their own new certificate take no room (RFC 5280, 6.1.4).
  const between = below.slice(1).filter(({ subject, issuer }) => toHex(subject) !== toHex(issuer));
  if (above.pathLengthMax !== undefined && between.length > above.pathLengthMax) {
    return 'too many intermediates for path length constraint';
  }
  const { constraints } = above;
  const name =
    constraints && below.map((one) => forbiddenName(constraints, one)).find((one) => one !== undefined);
  return name === undefined
    ? undefined
    : `a root or intermediate certificate is not authorized to sign for this name: ${name}`;
}

function timeMistake({ notBefore, notAfter }: Certificate, now: number): string | undefined {
  const text = (ms: number) => `${new Date(ms).toISOString().slice(0, 19)}Z`;
  const outside =
    now < notBefore ? `before ${text(notBefore)}` : now > notAfter ? `after ${text(notAfter)}` : '';
  return outside === ''
    ? undefined
    : `certificate has expired or is not yet valid: current time ${text(now)} is ${outside}`;
}

/** Whether the extended key usage lets it prove who a client is. */
export function allowsClients({ extendedKeyUsages: usages }: Certificate): boolean {
  return usages === undefined || usages.includes(CLIENT_AUTHENTICATION) || usages.includes(ANY_USAGE);
}
