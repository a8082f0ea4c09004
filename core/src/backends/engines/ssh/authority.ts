/** <mount>/config/ca and <mount>/issuers/import: generate or import a CA key. */
import type { Fields } from '@holdfast/api';
import { sshConfigCa, sshIssuersImport, sshIssuersImportNamed } from '@holdfast/api/endpoints/ssh';
import { withoutBom } from '@holdfast/api/text';
import { toBase64 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import {
  DEFAULT_REF,
  findByKey,
  findIssuer,
  getIssuers,
  type Issuer,
  type Issuers,
  NO_ISSUERS,
  putIssuers,
  shownIssuer,
  withIssuer,
} from './issuer.ts';
import { generatePair, requestedKey } from './new-key.ts';
import { readPrivateKey } from './openssh/private-key.ts';
import { publicKeyLine, readPublicKey } from './openssh/public-key.ts';
import { givenKey } from './openssh/wire.ts';

type Given = Fields<typeof sshConfigCa>;
type KeyPairText = Pick<Issuer, 'publicKey' | 'privateKey'>;

const CONFIGURED = 'keys are already configured; delete them before reconfiguring';

const configure = withExternalCall<typeof sshConfigCa, Given, KeyPairText>({
  async prepare({ view, fields }) {
    await unconfigured(view, fields);
    return fields;
  },
  call: keyPairOf,
  async handle({ view, env, fields }, keyPair) {
    const before = await unconfigured(view, fields);
    const awaiting = findIssuer(before, DEFAULT_REF);
    if (awaiting && awaiting !== findByKey(before, keyPair.publicKey)) throw badRequest(CONFIGURED);
    const issuer = {
      ...(awaiting ?? { ...keyPair, id: uuid(env.entropy), name: '' }),
      // It becomes the default issuer anyway.
      ...(fields.issuer_name &&
        fields.issuer_name.toLowerCase() !== DEFAULT_REF && { name: fields.issuer_name }),
      privateKey: keyPair.privateKey,
    };
    putIssuers(view, { ...withIssuer(before, issuer), defaultId: issuer.id });
    return fields.private_key ? NO_CONTENT : { data: { public_key: keyPair.publicKey } };
  },
});

const add = withExternalCall<typeof sshIssuersImport, Given, KeyPairText>({
  prepare: async ({ fields }) => fields,
  call: keyPairOf,
  async handle({ view, env, fields }, keyPair) {
    const before = await getIssuers(view);
    const known = findByKey(before, keyPair.publicKey);
    const issuer = known
      ? { ...known, privateKey: keyPair.privateKey }
      : { ...keyPair, id: uuid(env.entropy), name: fields.issuer_name ?? '' };
    putIssuers(view, { ...withIssuer(before, issuer), ...(fields.set_default && { defaultId: issuer.id }) });
    const warnings = ['An issuer with the provided public key already exists, returning the existing issuer'];
    return { data: shownIssuer(issuer), ...(known && { warnings }) };
  },
});

export const authorityRoutes: readonly Route[] = [
  route(sshConfigCa, {
    async read({ view }: Context<typeof sshConfigCa>) {
      const issuer = findIssuer(await getIssuers(view), DEFAULT_REF);
      // Terraform matches on this message.
      if (issuer === undefined) throw badRequest("keys haven't been configured yet");
      return { data: { public_key: issuer.publicKey } };
    },
    update: configure,
    async delete({ view }) {
      if ((await getIssuers(view)).all.length > 0) putIssuers(view, NO_ISSUERS);
      return NO_CONTENT;
    },
  }),
  route(sshIssuersImport, { update: add }),
  route(sshIssuersImportNamed, { update: add }),
];

/** Parses a submitted key pair. Throws Refusal 400 unless the two halves match. */
export function submittedKeyPair({ crypto }: Env, publicText: string, privateText: string): KeyPairText {
  const pair = givenKey('Unable to parse private_key as an SSH private key', privateText, (file) =>
    readPrivateKey(crypto.keys, file),
  );
  const publicKey = submittedLine(publicText);
  if (publicKeyLine(readPublicKey(publicKey)) !== publicKeyLine(pair.publicKey))
    throw badRequest('public_key does not match private_key');
  return { publicKey, privateKey: toBase64(pair.privateKey) };
}

/**
 * Validates a submitted public key, and returns the line to store: the given text if it is a single key line, and otherwise a
 * normalized one.
 */
export function submittedLine(text: string): string {
  const line = publicKeyLine(
    givenKey('Unable to parse public_key as an SSH public key', text, readPublicKey),
  );
  // Terraform compares the text with what it gave, and hosts trust every line of it.
  const given = withoutBom(text);
  return given.startsWith(line.trimEnd()) && !/[\r\n]/.test(given.trimEnd()) ? given : line;
}

async function keyPairOf(given: Given, external: ExternalContext): Promise<KeyPairText> {
  const { public_key: publicText, private_key: privateText, generate_signing_key: generates } = given;
  if (generates && (publicText || privateText)) {
    throw badRequest('public_key and private_key must not be set when generate_signing_key is set to true');
  }
  if (publicText && privateText) return submittedKeyPair(external.env, publicText, privateText);
  if (generates === false) throw badRequest(`missing ${publicText ? 'private_key' : 'public_key'}`);
  if (publicText || privateText) {
    throw badRequest(
      'only one of public_key and private_key set; both must be set to use, or both must be blank to auto-generate',
    );
  }
  const pair = await generatePair(requestedKey(given.key_type, given.key_bits), external);
  return { publicKey: publicKeyLine(pair.publicKey), privateKey: toBase64(pair.privateKey) };
}

/** Returns the issuers, unless a CA is already configured. A CA that lacks its private key accepts that key. */
async function unconfigured(view: ReadTx, given: Given): Promise<Issuers> {
  const issuers = await getIssuers(view);
  const present = findIssuer(issuers, DEFAULT_REF);
  if (present && (present.privateKey || !given.private_key)) throw badRequest(CONFIGURED);
  return issuers;
}
