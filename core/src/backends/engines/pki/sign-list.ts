/** resign-crls and sign-revocation-list: CRLs whose entries come from the request. */

import { pkiResignCrls, pkiSignRevocationList } from '@holdfast/api/endpoints/pki-revocation';
import { objectOf } from '@holdfast/api/values';
import { fromBase64Lines, toBase64 } from '../../../base/bytes.ts';
import { mapPaced, paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { AUTHORITY_KEY_ID } from '../../../base/x509/certificate.ts';
import { isSignedBy } from '../../../base/x509/signature.ts';
import { Malformed } from '../../../base/x509/values.ts';
import {
  CRL_NUMBER,
  type CrlEntry,
  DELTA_CRL,
  signCrl,
  visitCrlEntries,
  writeCrlEntry,
} from '../../../base/x509/write-crl.ts';
import { type Extensions, isObjectId } from '../../../base/x509/write-values.ts';
import { type Route, routes } from '../../../model/logical/context.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { type Authority, authorityFor } from './authority.ts';
import { listPem } from './crl.ts';
import { blocksIn, parseMoment, parseSerial, serialHex, withColons } from './encoding.ts';
import { type Call, checkCount } from './settings.ts';

export const signListRoutes: readonly Route[] = [
  ...routes(pkiResignCrls, () => ({ update: combine })),
  ...routes(pkiSignRevocationList, () => ({ update: signGiven })),
];

type ListCall = Call<typeof pkiResignCrls | typeof pkiSignRevocationList>;

/** Some 80,000 entries. */
const CRL_LENGTH_MAX: number = 4 * 1024 * 1024;

function checkedAuthority(call: ListCall): Promise<Authority> {
  const { fields } = call;
  if (!/^(?:pem|der)$/i.test(fields.format)) throw badRequest(`unknown format value of ${fields.format}`);
  if (fields.next_update <= 0) throw badRequest('next_update parameter must be greater than 0');
  if (fields.crl_number < 0) throw badRequest('crl_number parameter must be 0 or greater');
  if (fields.delta_crl_base_number < -1)
    throw badRequest('delta_crl_base_number parameter must be -1 or greater');
  return authorityFor(call, fields.issuer_ref, 'crl-signing');
}

async function signed(
  { env, fields }: ListCall,
  authority: Authority,
  entries: readonly CrlEntry[],
  extensions: Extensions = [],
): Promise<Json> {
  const pace = paceOf(env);
  const thisUpdate = env.clock.now();
  const draft = {
    number: fields.crl_number,
    baseNumber: fields.delta_crl_base_number < 0 ? undefined : fields.delta_crl_base_number,
    thisUpdate,
    nextUpdate: thisUpdate + fields.next_update,
    entries: await mapPaced(entries, pace, writeCrlEntry),
    extensions,
  };
  const der = await signCrl(authority, draft, pace);
  return { crl: fields.format.toLowerCase() === 'der' ? toBase64(der) : `${await listPem(env, der)}\n` };
}

async function combine(call: Call<typeof pkiResignCrls>): Promise<Response> {
  const authority = await checkedAuthority(call);
  const entries = new Map<bigint, CrlEntry>();
  const warnings: string[] = [];
  const take = (entry: CrlEntry): void => {
    const known = entries.get(entry.serial) ?? entry;
    if (known.time !== entry.time)
      warnings.push(
        `Duplicate serial ${withColons(serialHex(entry.serial))} with different revocation times detected, using oldest revocation time`,
      );
    entries.set(entry.serial, known.time < entry.time ? known : entry);
  };
  for (const [at, given] of (call.fields.crls ?? []).entries()) {
    const blocks = blocksIn(given, CRL_LENGTH_MAX);
    if (blocks.length === 0) throw badRequest(`failed decoding crl ${at}: invalid crl; it has no PEM block`);
    for (const { der } of blocks) {
      const list = await visitCrlEntries(der, paceOf(call.env), take).catch((failure: unknown) => {
        throw failure instanceof Malformed ? badRequest(`failed decoding crl ${at}: malformed crl`) : failure;
      });
      if (!(await isSignedBy(call.env, list, authority.certificate.publicKey)))
        throw badRequest(`CRL index: ${at} was not signed by requested issuer`);
    }
  }
  return { data: await signed(call, authority, [...entries.values()]), warnings };
}

async function signGiven(call: Call<typeof pkiSignRevocationList>): Promise<Response> {
  const authority = await checkedAuthority(call);
  const seen = new Set<string>();
  const entries = await mapPaced(
    itemsOf('revoked_certs', call.fields.revoked_certs),
    paceOf(call.env),
    (item, at): CrlEntry => {
      const { serial_number, revocation_time, extensions } = objectOf(item);
      const serial = parseSerial(scalar(serial_number));
      if (serial === undefined) throw badRequest(`failed parsing serial_number from entry ${at}`);
      if (seen.has(serial)) throw badRequest(`duplicate serial number: ${withColons(serial)}`);
      seen.add(serial);
      const when = scalar(revocation_time);
      return {
        serial: BigInt(`0x${serial}`),
        time: /^\d{1,11}$/.test(when)
          ? 1000 * Number(when)
          : parseMoment(`entry ${at}: revocation_time`, when),
        extensions: givenExtensions(extensions),
      };
    },
  );
  return { data: await signed(call, authority, entries, givenExtensions(call.fields.extensions)) };
}

function scalar(value: unknown): string {
  return typeof value === 'object' || value === undefined ? '' : String(value);
}

function itemsOf(name: string, value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value;
  if (value) throw badRequest(`${name} must be a list of objects`);
  return [];
}

function givenExtensions(given: unknown): Extensions {
  const taken = new Set([AUTHORITY_KEY_ID, CRL_NUMBER, DELTA_CRL]);
  return checkCount('extensions', itemsOf('extensions', given))
    .map(objectOf)
    .map((item, at) => {
      const id = scalar(item['id']);
      const value = typeof item['value'] === 'string' ? fromBase64Lines(item['value']) : undefined;
      if (!isObjectId(id) || value === undefined)
        throw badRequest(
          `failed parsing extension entry ${at}: it needs an oid as "id" and base64 as "value"`,
        );
      if (taken.has(id)) throw badRequest(`extension id ${id} is reserved, or given twice`);
      taken.add(id);
      return [id, { critical: /^(?:true|1)$/i.test(scalar(item['critical'])), value }];
    });
}
