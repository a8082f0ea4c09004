/**
 * Signs CRLs (RFC 5280, section 5), and reads their entries back. A CRL may have a million entries, so both yield to the event
 * loop.
 */

import { type Bytes, concatInSteps, EMPTY } from '../bytes.ts';
import { element, elementHead, readElement, SEQUENCE } from '../der.ts';
import { type Pace, runPaced } from '../pace.ts';
import type { Signed } from './certificate.ts';
import { authorityKeyExtension, type Signer, signedParts } from './sign.ts';
import { bits, context, isTime, Malformed, partsOf, readInteger, sequenceOf, time } from './values.ts';
import { type Extensions, sequence, writeExtensions, writeInteger, writeTime } from './write-values.ts';

export const CRL_NUMBER = '2.5.29.20';
export const DELTA_CRL = '2.5.29.27';

export type CrlEntry = { readonly serial: bigint; readonly time: number; readonly extensions?: Extensions };

export type CrlTemplate = {
  readonly number: number;
  /** The number of the base CRL, if this is a delta CRL. */
  readonly baseNumber: number | undefined;
  readonly thisUpdate: number;
  readonly nextUpdate: number;
  /** Entries from `writeCrlEntry`, one or several in each element. */
  readonly entries: readonly Bytes[];
  readonly extensions?: Extensions;
};

export function writeCrlEntry(entry: CrlEntry): Bytes {
  return sequence(
    writeInteger(entry.serial),
    writeTime(entry.time),
    entry.extensions?.length ? writeExtensions(entry.extensions) : EMPTY,
  );
}

export async function signCrl(signer: Signer, template: CrlTemplate, pace: Pace): Promise<Bytes> {
  const numbered = (id: string, critical: boolean, value: number | undefined): Extensions =>
    value === undefined ? [] : [[id, { critical, value: writeInteger(BigInt(value)) }]];
  const extensions = writeExtensions([
    ...authorityKeyExtension(signer),
    ...numbered(CRL_NUMBER, false, template.number),
    ...numbered(DELTA_CRL, true, template.baseNumber),
    ...(template.extensions ?? []),
  ]);
  const entries = template.entries.some(({ length }) => length > 0)
    ? await longSequence(template.entries, pace)
    : EMPTY;
  const body = await longSequence(
    [
      writeInteger(1n),
      signer.algorithm.der,
      signer.certificate.subject,
      writeTime(template.thisUpdate),
      writeTime(template.nextUpdate),
      entries,
      element(context(0), extensions),
    ],
    pace,
  );
  return longSequence(await signedParts(signer, body), pace);
}

function longSequence(parts: readonly Bytes[], pace: Pace): Promise<Bytes> {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  return runPaced(concatInSteps([elementHead(SEQUENCE, length), ...parts]), pace);
}

/** Calls `visit` for each entry of a CRL, and returns its signed parts. Throws Malformed. */
export async function visitCrlEntries(
  der: Bytes,
  pace: Pace,
  visit: (entry: CrlEntry) => void,
): Promise<Signed> {
  const [body, algorithm, signature] = sequenceOf(der);
  const parts = sequenceOf(body?.whole);
  if (body === undefined || algorithm === undefined || !parts.some(isTime)) throw new Malformed('no list');
  const revoked = parts[parts.findLastIndex(isTime) + 1];
  for (let rest = revoked?.tag === SEQUENCE ? revoked.content : EMPTY; rest.length > 0; await pace()) {
    const entry = readElement(rest, SEQUENCE);
    const [serial, when] = partsOf(entry?.content);
    visit({ serial: readInteger(serial?.content ?? EMPTY), time: time(when) });
    rest = entry?.after ?? EMPTY;
  }
  return { message: body.whole, algorithm: algorithm.whole, signature: bits(signature) };
}
