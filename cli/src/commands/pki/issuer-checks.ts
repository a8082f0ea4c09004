/** Health checks of issuers and of what they signed. Names and defaults are Vault's. */
import { X509Certificate } from 'node:crypto';
import { textOf } from '../../output/tree.ts';
import { type Check, type CheckContext, graded } from './check.ts';
import { derIn, isSignedBy } from './issuer.ts';

async function issuersOf({ list, read }: CheckContext) {
  const found = [];
  for (const id of await list('issuers')) {
    const certificate = new X509Certificate(textOf((await read(`issuer/${id}/json`)).get('certificate')));
    found.push({ path: `issuer/${id}`, certificate, isRoot: isSignedBy(certificate, certificate) });
  }
  return found;
}

export const ISSUER_CHECKS: Readonly<Record<string, Check>> = {
  ca_validity_period: {
    settings: {
      root_expiry_critical: '182d',
      root_expiry_warning: '365d',
      root_expiry_informational: '730d',
      intermediate_expiry_critical: '30d',
      intermediate_expiry_warning: '60d',
      intermediate_expiry_informational: '180d',
    },
    async *run(examined) {
      for (const {
        path,
        certificate: { validToDate },
        isRoot,
      } of await issuersOf(examined)) {
        const kind = isRoot ? 'root' : 'intermediate';
        const status = graded(examined, `${kind}_expiry`, (ms) => validToDate.getTime() < Date.now() + ms);
        yield [
          status,
          path,
          `The ${kind} is valid until ${validToDate.toISOString()}.${status === 'ok' ? '' : ' Create a replacement.'}`,
        ];
      }
    },
  },
  crl_validity_period: {
    settings: { crl_expiry_pct_critical: 95, delta_crl_expiry_pct_critical: 95 },
    async *run(examined) {
      const { crlTimes: listTimes } = await import('@holdfast/server/inspect');
      for (const issuer of await issuersOf(examined)) {
        for (const [path, kind] of [
          [`${issuer.path}/crl`, 'crl'],
          [`${issuer.path}/crl/delta`, 'delta_crl'],
        ] as const) {
          const [from, to] = listTimes(derIn(textOf((await examined.read(path)).get('crl'))));
          if (from === undefined || to === undefined) continue;
          yield [
            graded(
              examined,
              `${kind}_expiry_pct`,
              (percent) => Date.now() > from + ((to - from) * percent) / 100,
            ),
            path,
            `The CRL is valid until ${new Date(to).toISOString()}.`,
          ];
        }
      }
    },
  },
  hardware_backed_root: {
    settings: { enabled: false },
    async *run(examined) {
      for (const { path, isRoot } of await issuersOf(examined)) {
        const key = isRoot && textOf((await examined.read(path)).get('key_id'));
        if (key && !(await examined.read(`key/${key}`)).has('managed_key_id'))
          yield ['informational', path, 'The server holds the key of this root. An offline root is safer.'];
      }
    },
  },
  root_issued_leaves: {
    settings: { certs_to_fetch: 100 },
    async *run(examined) {
      const roots = new Set((await issuersOf(examined)).filter(({ isRoot }) => isRoot));
      for (const serial of await examined.list('certs', examined.limit('certs_to_fetch'))) {
        const pem = roots.size > 0 && textOf((await examined.read(`cert/${serial}`)).get('certificate'));
        const leaf = pem && new X509Certificate(pem);
        const root = leaf && !leaf.ca && [...roots].find(({ certificate }) => isSignedBy(leaf, certificate));
        if (!root) continue;
        roots.delete(root);
        yield ['warning', root.path, `The root signed the leaf ${serial}. Issue from an intermediate.`];
      }
    },
  },
  enable_acme_issuance: {
    async *run(examined) {
      if ((await issuersOf(examined)).every(({ isRoot }) => isRoot))
        yield ['not_applicable', 'config/acme', 'The mount has no intermediate.'];
      else if (!(await examined.read('config/acme')).get('enabled'))
        yield [
          'informational',
          'config/acme',
          'ACME is disabled. Enable it to let servers renew their own certificates.',
        ];
    },
  },
};
