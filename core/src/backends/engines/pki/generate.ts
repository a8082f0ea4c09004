/** root/generate and intermediate/generate, with their other paths. */

import { pkiGenerateIntermediate, pkiGenerateRoot } from '@holdfast/api/endpoints/pki-issuers';
import type { KeyPair } from '../../../base/keys.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Certificate, readCertificate } from '../../../base/x509/certificate.ts';
import { keyIdOf } from '../../../base/x509/key-info.ts';
import { newSerial, signCertificate } from '../../../base/x509/sign.ts';
import { algorithmFor } from '../../../base/x509/signature.ts';
import { writeSigningRequest } from '../../../base/x509/signing-request.ts';
import { type Route, routes } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { authorityProfile, authorityRole, authorityWarnings } from './authority-profile.ts';
import {
  checkAvailableName,
  findIssuer,
  getCatalog,
  isHeld,
  KEY_AWAITED,
  pairOf,
  requireKey,
} from './catalog.ts';
import { addIssuer, addKey } from './catalog-changes.ts';
import { inBundle, inFormat, shownPrivateKey, withColons } from './encoding.ts';
import { followLatest } from './import.ts';
import { lifetimeOf } from './lifetime.ts';
import { namingOf } from './naming.ts';
import { type KeyPlan, noManagedKeys, requestedKey, withNewKey } from './new-key.ts';
import { keyUsagesNamed } from './role.ts';
import { type Call, warningsOf, wholeSeconds } from './settings.ts';
import { putCertificate } from './stored.ts';
import { hasUrls, NO_URLS, urlConfig } from './urls.ts';

type RootCall = Call<typeof pkiGenerateRoot>;
type IntermediateCall = Call<typeof pkiGenerateIntermediate>;

export const generateRoutes: readonly Route[] = [
  ...routes(pkiGenerateRoot, (path) => ({
    update: withNewKey((call: RootCall) => planRoot(call, path.startsWith('root/rotate'))),
  })),
  ...routes(pkiGenerateIntermediate, () => ({ update: withNewKey(planIntermediate) })),
];

async function keySource({
  view,
  fields,
  given,
}: RootCall | IntermediateCall): Promise<Omit<KeyPlan, 'finish'>> {
  // The path of cross-sign has no type.
  const { exported = 'existing' } = fields;
  const catalog = await getCatalog(view);
  if (exported === 'kms') throw noManagedKeys();
  if (exported === 'internal' || exported === 'exported') {
    checkAvailableName(catalog, 'key', fields.key_name);
    return { key: requestedKey(fields) };
  }
  if (exported !== 'existing')
    throw badRequest('the "exported" path parameter must be "internal", "existing", exported" or "kms"');
  if (given.has('key_type') || given.has('key_bits'))
    throw badRequest(
      'invalid parameter for the kms/existing path parameter, key_type nor key_bits arguments can be set in this mode',
    );
  const key = requireKey(catalog, fields.key_ref, 'failed to lookup public key from existing key: ');
  if (!isHeld(key)) throw badRequest(KEY_AWAITED);
  return { key, pair: await pairOf(view, key) };
}

/** Stores the key. Returns its signing function, and the response fields that export it. */
async function storeKeyPair(call: RootCall | IntermediateCall, pair: KeyPair) {
  const { env, fields } = call;
  const { entry: key } = await addKey(call, pair, fields.key_name);
  const signature = {
    sign: env.crypto.keys.sign.bind(env.crypto.keys, pair.privateKey),
    algorithm: algorithmFor(key, fields.signature_bits, fields.use_pss),
  };
  return {
    key,
    signature,
    exported: fields.exported === 'exported' ? shownPrivateKey(fields, pair, key) : undefined,
  };
}

async function planRoot(call: RootCall, isRotation: boolean): Promise<KeyPlan> {
  const { view, env, fields } = call;
  const source = await keySource(call);
  const role = authorityRole(call);
  const catalog = await getCatalog(view);
  const name =
    checkAvailableName(catalog, 'issuer', fields.issuer_name) ||
    (isRotation && !findIssuer(catalog, 'next') ? 'next' : '');
  const naming = await namingOf(env, role, fields);
  const lifetime = lifetimeOf(call, role, fields);
  const profile = await authorityProfile(call);
  const finish = async (pair: KeyPair): Promise<Response> => {
    const { key, signature, exported } = await storeKeyPair(call, pair);
    const draft = {
      ...naming,
      ...lifetime,
      profile,
      publicKey: pair.publicKey,
      serial: newSerial(env.entropy),
    };
    const certificate = { subject: draft.subject, subjectKeyId: keyIdOf(env, pair.publicKey) };
    const der = await signCertificate(env, { ...signature, certificate }, draft);
    const { entry: issuer } = await addIssuer(
      call,
      readCertificate(der) as Certificate,
      name,
      signature.algorithm.name,
    );
    await followLatest(call, [issuer.id]);
    putCertificate(view, draft.serial, der);
    const shown = inFormat(fields, der);
    return {
      data: {
        certificate: inBundle(fields, shown, exported?.private_key),
        issuing_ca: shown,
        serial_number: withColons(issuer.serial),
        expiration: wholeSeconds(draft.notAfter),
        issuer_id: issuer.id,
        issuer_name: name,
        key_id: key.id,
        key_name: key.name,
        ...exported,
      },
      warnings: [...authorityWarnings(draft, 'generated'), ...naming.warnings, ...lifetime.warnings],
    };
  };
  return { ...source, finish };
}

async function planIntermediate(call: IntermediateCall): Promise<KeyPlan> {
  const { view, env, fields } = call;
  const source = await keySource(call);
  const naming = await namingOf(env, authorityRole(call), fields);
  const profile = {
    keyUsages: keyUsagesNamed(fields.key_usage ?? []),
    ...(fields.add_basic_constraints && { isAuthority: true }),
  };
  const finish = async (pair: KeyPair): Promise<Response> => {
    const { key, signature, exported } = await storeKeyPair(call, pair);
    const der = await writeSigningRequest(env, signature, { ...naming, profile, publicKey: pair.publicKey });
    return {
      data: {
        csr: inBundle(fields, inFormat(fields, der, 'CERTIFICATE REQUEST'), exported?.private_key),
        key_id: key.id,
        ...exported,
      },
      warnings: warningsOf(
        !hasUrls(await urlConfig.get(view)) &&
          `${NO_URLS} Since this certificate is an intermediate, it might be useful to regenerate this certificate after fixing this problem for the root mount.`,
        ...naming.warnings,
      ),
    };
  };
  return { ...source, finish };
}
