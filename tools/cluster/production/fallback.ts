/** Which tests keep their single node under `HOLDFAST_TEST_SHAPE=production`. */
import type { Cleanup, SiteOptions } from '../builder.ts';

/** Every other option asks for its own storage, seal, listener, address or process. */
const SUPPORTED: readonly string[] = ['shares', 'threshold', 'extraConfig'];
const GENERATED = /^\s*(listener|seal|witness|public_addr|enable_unauthenticated_access)\b/m;

/** Each pattern is matched against `FILE: NAME OF THE TEST`. */
const NEEDS: Readonly<Record<string, readonly RegExp[]>> = {
  'a Shamir seal': [
    /backup.test.ts: (?:a fresh server|a primary that|a DR secondary gives)/,
    /: a secondary takes the keys/,
    /: failover, follow and failback/,
    /: CRL numbers go on rising/,
    /\/databases\/engine.test/,
    /: a pair rehearses, fails over/,
    /\/convert\//,
  ],
  'a root token': [
    /: key holders bring a replaced primary back/,
    /\/(?:namespaces-cli|ssh|openbao\/database).test/,
  ],
  'an operator without an entity': [/: entities, aliases and merges/, /: identity tokens are answered/],
  'anonymous access to key ceremonies': [/\/(?:operation-token|vectors|guide|guide-by-curl).test/],
  'one process, or its files': [
    /\/(?:file-copy|hardened|newest-primary|operating).test/,
    /\/(?:nodes|workers)\//,
    /: a DR operation token shows the nodes/,
    /: an issuer that takes calls/,
    /: authorities that the machine trusts/,
  ],
  'a server at 127.0.0.1': [
    /: the authorities of the machine vouch/,
    /: update-primary: forget/,
    /: the payload can/,
    /: strangers cannot/,
  ],
};

export function reasonToFallBack(t: Cleanup, options: SiteOptions): string | undefined {
  const own =
    Object.keys(options).find((key) => !SUPPORTED.includes(key)) ??
    GENERATED.exec(options.extraConfig ?? '')?.[1];
  if (own !== undefined) return `the test sets ${own}`;
  const test = `${process.argv[1]}: ${t.name ?? ''}`;
  const [need] = Object.entries(NEEDS).find(([, tests]) => tests.some((one) => one.test(test))) ?? [];
  return need && `the test needs ${need}`;
}
