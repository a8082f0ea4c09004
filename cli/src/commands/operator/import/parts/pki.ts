/**
 * Imports a PKI mount from a Vault or OpenBao server (the source): issuers under their old IDs, certificates with their
 * revocations, roles, settings, and from its sys/raw the private keys. A section is the items of one kind.
 */
import { pkiRole } from '@holdfast/api/endpoints/pki';
import { pkiConfigAcme } from '@holdfast/api/endpoints/pki-acme';
import { KEY_FIELDS } from '@holdfast/api/endpoints/pki-fields';
import {
  pkiConfigCluster,
  pkiConfigIssuers,
  pkiConfigKeys,
  pkiConfigUrls,
  pkiIssuer,
} from '@holdfast/api/endpoints/pki-issuers';
import { pkiConfigAutoTidy, pkiConfigCrl } from '@holdfast/api/endpoints/pki-revocation';
import { NO_CEL } from '@holdfast/api/import-rule';
import { numberOf, textOf } from '../../../../output/tree.ts';
import { pick, plus, without } from '../fields.ts';
import type { ImportContext, Item, Section } from '../section.ts';
import { ItemFailure } from '../server.ts';
import type { Listed } from '../settings.ts';
import {
  bodyOf,
  leaveAll,
  listedSection,
  namedSection,
  readListed,
  referenceSection,
  singleSection,
} from '../settings.ts';

/** The fields of an issuer that result from other sections. */
const DERIVED = ['ca_chain', 'key_id', 'revoked', 'revocation_time', 'revocation_time_rfc3339'];
/** The OID of the extension "CRL number" in DER, and the tag of its value. */
const CRL_NUMBER = '0603551d1404';

export async function* pki(context: ImportContext): AsyncIterable<Section> {
  const { source, target, report, mount } = context;
  for (const endpoint of [...pkiConfigCluster, ...pkiConfigUrls, ...pkiConfigCrl])
    yield singleSection(context, endpoint);
  for (const endpoint of pkiConfigAutoTidy) {
    // The longer of OpenBao's two buffers applies to all certificates.
    yield singleSection(context, endpoint, (config) => {
      const [revokedBuffer, rest] = [
        config.get('revoked_safety_buffer'),
        without(config, ['revoked_safety_buffer']),
      ];
      return numberOf(revokedBuffer) > numberOf(config.get('safety_buffer'))
        ? plus(rest, { safety_buffer: revokedBuffer })
        : rest;
    });
  }
  yield { ...listedSection(context, 'key/', keyOf), names: () => source.list(`${mount}keys`) };
  const issuers = await source.list(`${mount}issuers`);
  yield {
    ...listedSection(context, 'issuer/', issuerOf),
    names: async () => issuers,
    present: (id) => target.read(`${mount}issuer/${id}`).then((issuer) => issuer && without(issuer, DERIVED)),
  };
  if (issuers.length === 0 && (await source.read(`${mount}config/issuers`)) === undefined) {
    report.leave(
      `${mount}config/ca`,
      'the source server lists no issuers, like Vault before 1.11; upgrade it, or import your copy of the CA',
    );
  }
  for (const endpoint of [...pkiConfigIssuers, ...pkiConfigKeys]) {
    yield referenceSection(context, endpoint, 'default');
  }
  yield certificates(context);
  yield revokedIssuers(context, issuers);
  for (const endpoint of pkiRole) yield namedSection(context, endpoint);
  await leaveAll(context, 'cel/roles/', NO_CEL);
  for (const endpoint of pkiConfigAcme) {
    yield singleSection(context, endpoint, (config) => {
      if (config.get('enabled'))
        report.note(
          `${mount}acme`,
          'ACME accounts and unused external account keys stay on the source server; clients must register again',
        );
      return config;
    });
  }
}

async function keyOf(context: ImportContext, { name: id, path, shown }: Listed): Promise<Item | undefined> {
  const { target, report, mount, raw } = context;
  if (shown.has('managed_key_id'))
    return report.leave(path, 'the key is in an HSM or a KMS; create a new issuer here');
  const type = textOf(shown.get('key_type'));
  if (!KEY_FIELDS.key_type.choices.includes(type))
    return report.leave(
      path,
      `Holdfast does not support ${type} keys, so the issuer cannot sign here; create a new issuer`,
    );
  if (raw === undefined)
    report.note(
      path,
      'the private key is not readable, so its issuer cannot sign here; write your copy to keys/import, or use -source-raw',
    );
  const content = plus(pick(shown, ['key_type', 'subject_key_id']), {
    name: shown.get('key_name'),
    private_key: (await raw?.json(`config/key/${id}`))?.get('private_key'),
  });
  return { content, write: () => target.write('sys/import/pki-key', plus(content, { mount, id })) };
}

async function issuerOf(
  context: ImportContext,
  { name: id, path, shown: issuer }: Listed,
): Promise<Item | undefined> {
  const { target, mount } = context;
  // ML-DSA keys are not imported, so the issuer's signature algorithm is left out.
  const hasUnsupportedKey = textOf(issuer.get('revocation_signature_algorithm')).startsWith('MLDSA');
  const settings = without(
    issuer,
    hasUnsupportedKey ? [...DERIVED, 'revocation_signature_algorithm'] : DERIVED,
  );
  const signsCrls = issuer.get('key_id') && textOf(issuer.get('usage')).includes('crl-signing');
  const number = signsCrls ? await crlNumber(context, id) : 0;
  const [body = settings] = pkiIssuer.map((endpoint) =>
    bodyOf(context, endpoint, path, without(settings, ['certificate', 'issuer_id'])),
  );
  return {
    content: [settings, number],
    async write(present) {
      await target.write('sys/import/pki-issuer', {
        mount,
        id,
        certificate: issuer.get('certificate'),
        crl_number: number,
      });
      await target.write(path, body).catch(async (error: unknown) => {
        // Delete a new issuer whose settings were refused, because it would have every usage.
        if (present === undefined && error instanceof ItemFailure) await target.delete(path);
        throw error;
      });
    },
  };
}

/**
 * Returns the source's CRL number, because relying parties treat a CRL with a lower number as outdated. Complete and delta CRLs
 * share their numbers.
 */
async function crlNumber({ source, mount }: ImportContext, id: string): Promise<number> {
  let highest = 0;
  for (const path of ['crl', 'crl/delta']) {
    const pem = textOf((await source.read(`${mount}issuer/${id}/${path}`))?.get('crl'));
    const der = Buffer.from(pem.replace(/-----[^-]+-----/g, ''), 'base64');
    const at = der.lastIndexOf(CRL_NUMBER, 'hex');
    // The length of the value and the tag of its INTEGER come first.
    const [length = 0, ...rest] = at < 0 ? [] : der.subarray(at + CRL_NUMBER.length / 2 + 2);
    highest = Math.max(
      highest,
      rest.slice(0, length).reduce((sum, byte) => sum * 256 + byte, 0),
    );
  }
  return highest;
}

function certificates(context: ImportContext): Section {
  const { source, target, mount } = context;
  return {
    folder: 'cert/',
    async names() {
      const serials = [await source.list(`${mount}certs`), await source.list(`${mount}certs/revoked`)].flat();
      return [...new Set(serials.map((serial) => serial.replaceAll('-', ':')))];
    },
    async load(serial) {
      const stored = await readListed(context, `cert/${serial}`);
      if (stored === undefined) return undefined;
      const seconds = numberOf(stored.get('revocation_time'));
      const content = {
        certificate: stored.get('certificate'),
        revocation_time:
          seconds > 0
            ? textOf(stored.get('revocation_time_rfc3339')) || new Date(seconds * 1000).toISOString()
            : '',
      };
      return { content, write: () => target.write('sys/import/pki-certificate', { ...content, mount }) };
    },
    // An import only adds certificates, so nothing conflicts. This server's tidy removes expired ones.
    present: async () => undefined,
  };
}

/** Returns the section that revokes issuers. It runs after all issuers are imported, so that each parent's CRL lists them. */
function revokedIssuers({ source, target, mount }: ImportContext, ids: readonly string[]): Section {
  return {
    folder: 'issuer/',
    kind: 'revoked',
    names: async () => ids,
    async load(id) {
      const path = `${mount}issuer/${id}`;
      return (await source.read(path))?.get('revoked')
        ? { content: true, write: () => target.write(`${path}/revoke`, {}) }
        : undefined;
    },
    present: async () => undefined,
  };
}
