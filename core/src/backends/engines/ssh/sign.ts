/** <mount>/sign/<role> and <mount>/issue/<role>. The role is checked in a transaction; slow key operations follow it. */

import { sshIssue, sshSign } from '@holdfast/api/endpoints/ssh';
import { toHex } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { badRequest } from '../../../base/refusal.ts';
import { stepMeter } from '../../../base/step-meter.ts';
import { templateOfCaller } from '../../../model/logical/caller.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { DEFAULT_REF, getIssuers, issuerOf } from './issuer.ts';
import { generatePair, type NewKey, requestedKey } from './new-key.ts';
import { type CertificateTerms, certify, type Signer } from './openssh/certificate.ts';
import { privateKeyFile } from './openssh/private-key.ts';
import { blobOf, type KeyShape, type PublicKey, readPublicKey } from './openssh/public-key.ts';
import { givenKey } from './openssh/wire.ts';
import { getRole, type Role } from './role.ts';
import { checkKey, keyIdOf, type SigningInput, termsOf, warningsOf } from './terms.ts';

/** A request that its role allows, with everything needed to sign it. `key` is the public key, or the type of key to generate. */
type Approval<Key> = {
  readonly key: Key;
  readonly application: SigningInput;
  readonly terms: Omit<CertificateTerms, 'keyId'>;
  readonly signer: Signer;
};

export const signRoute = route(sshSign, {
  update: withExternalCall<typeof sshSign, Approval<PublicKey>, Response>({
    async tryLocal(call) {
      const approval = await approveGivenKey(call);
      return signsQuickly(approval.signer.publicKey) ? signed(call.env, approval) : undefined;
    },
    prepare: approveGivenKey,
    call: (approval, { env }) => signed(env, approval),
    handle: async (_, response) => response,
  }),
});

export const issueRoute = route(sshIssue, {
  update: withExternalCall<typeof sshIssue, Approval<NewKey>, Response>({
    async prepare(call) {
      const { fields } = call;
      const role = await getRole(call.view, fields.role);
      if (role === undefined) throw badRequest(`unknown role: ${fields.role}`);
      return approve(call, role, requestedKey(fields.key_type, fields.key_bits));
    },
    async call(approval, external) {
      const pair = await generatePair(approval.key, external);
      const response = await signed(external.env, { ...approval, key: pair.publicKey });
      return {
        ...response,
        data: { private_key: privateKeyFile(external.env.crypto.keys, pair), ...response.data },
      };
    },
    handle: async ({ fields }, response) => ({
      ...response,
      data: { ...response.data, private_key_type: fields.key_type },
    }),
  }),
});

/** Whether this key signs in about a millisecond or less. */
function signsQuickly({ family, bits }: KeyShape): boolean {
  return bits <= (family === 'rsa' ? 2048 : 384);
}

async function approveGivenKey(call: Context<typeof sshSign>): Promise<Approval<PublicKey>> {
  const { role: name, public_key: given } = call.fields;
  const role = await getRole(call.view, name);
  if (role === undefined) throw badRequest(`Unknown role: ${name}`);
  if (!given) throw badRequest('missing public_key');
  return approve(call, role, givenKey('failed to parse public_key as SSH key', given, readPublicKey));
}

async function approve<Key extends KeyShape>(
  call: Context<typeof sshSign> | Context<typeof sshIssue>,
  role: Role,
  key: Key,
): Promise<Approval<Key>> {
  const { fields, defaultLeaseTtlMs, maxLeaseTtlMs } = call;
  if (role.key_type !== 'ca')
    throw badRequest(`role "${fields.role}" issues one-time passwords: use creds/${fields.role}`);
  checkKey(role, key);
  const token = call.caller?.token;
  const identity = await templateOfCaller(call.tx, call.caller);
  const application = {
    role,
    fields,
    displayName: token?.displayName ?? '',
    identity,
    now: call.env.clock.now(),
    defaultLeaseTtlMs,
    maxLeaseTtlMs,
    spend: stepMeter(call.request.charge),
  };
  const terms = termsOf(application);
  const issuer = issuerOf(await getIssuers(call.view), role.issuer_ref ?? DEFAULT_REF);
  if (issuer.privateKey === '')
    throw badRequest(
      'only the public key of this CA was imported; write the key pair to issuers/import, or import with -source-raw',
    );
  const signer = {
    privateKey: issuer,
    publicKey: readPublicKey(issuer.publicKey),
    algorithm: role.algorithm_signer,
  };
  return { key, application, terms, signer };
}

async function signed(env: Env, { key, application, terms, signer }: Approval<PublicKey>): Promise<Response> {
  const keyId = keyIdOf(application, toHex(env.crypto.sha256(blobOf(key))));
  const { line, serial } = await certify(env, signer, key, { ...terms, keyId });
  return { data: { serial_number: serial, signed_key: line }, warnings: warningsOf(application) };
}
