/**
 * Rewrites PEM so that Go can read it. Holdfast also accepts indented blocks, PKCS#7 bundles and several keys in one text. A text
 * that Go reads the same way is left unchanged.
 */
import { isCertificate, type PemBlock, pem, pemBlocks } from '@holdfast/api/pem';
import { toBase64 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { sameJson } from '../../../base/json.ts';
import type { Json } from '../../../model/logical/request.ts';
import { Unconvertible } from '../../source/storage.ts';

const STRICT_BLOCK = /^-----BEGIN ([A-Z ]+)-----\r?\n([A-Za-z0-9+/=\r\n]+)^-----END \1-----\r?$/gm;
const CERTIFICATE = 'CERTIFICATE';
const PUBLIC_KEY = 'PUBLIC KEY';

/** Returns the certificates in a form that Go reads. `blocks` are those that Holdfast finds in `text`. */
export function strictCertificates(
  text: string,
  blocks: readonly PemBlock[] = pemBlocks(text).filter(isCertificate),
): string {
  const strict = blocks.map(({ base64 }) => pem(CERTIFICATE, base64));
  return strict.length > 0 && sameJson(strict, blocksForGo(text)) ? text : strict.join('');
}

/** Returns the public keys with one key in each entry, since Go reads only one from each. */
export function strictPublicKeys({ crypto }: Env, texts: readonly string[]): readonly string[] {
  function strictKey({ label, base64 }: PemBlock): string {
    if (label === CERTIFICATE) return pem(label, base64);
    const key = crypto.keys.read(pem(label, base64));
    if (key === undefined) throw new Unconvertible('one of its public keys is damaged');
    return pem(PUBLIC_KEY, toBase64(key.publicKey));
  }
  return texts.flatMap((text) => {
    const strict = pemBlocks(text).map(strictKey);
    return strict.length === 1 && sameJson(strict, blocksForGo(text)) ? text : strict;
  });
}

/** Returns the fields of `given` that have another value in `exported`. The verification of the export skips them. */
export function rewritten(given: Json, exported: Json): readonly string[] {
  return Object.keys(given).filter((name) => !sameJson(given[name], exported[name]));
}

function blocksForGo(text: string): readonly string[] {
  return [...text.matchAll(STRICT_BLOCK)].map(([, label = '', lines = '']) =>
    pem(label, lines.replaceAll(/\s/g, '')),
  );
}
