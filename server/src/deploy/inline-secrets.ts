/** A description is kept in git, and its stanzas are copied into public files. So it may refer to secrets, but contain none. */
import type { HclItem, HclValue } from '@holdfast/core/base/hcl/ast';
import { folded } from '../config/block-reader.ts';
import { type Findings, placeOf } from '../config/place.ts';
import { itemsOf, nameOf, positionOf } from './hcl-items.ts';

/** Of folded names, which include those of a hook's headers and variables. */
const SECRET_NAME =
  /(?:token|secret|password|passphrase|authorization|cookie|(?:secret|secretaccess|current|previous|api)key|^pin)$/;
/** Any header of a hook may be a credential, except these. */
const PUBLIC_HEADER = /^(?:accept|content-type|host|user-agent)$/i;
const NO_SECRET = /^(?:maxjsontoken|allowforwardingviatoken)$/;
/** These take a path, or the secret itself. */
const PATH_OR_SECRET = /^(?:credentials|tlsclientkey)$/;
const SECRET_TEXT = /PRIVATE KEY|:\/\/[^/:\s]*:.*@|(?:password|token|secret)\s*=/is;
const REFERENCE = /^(?:file:\/\/.+|env:\/\/\w+)$/;

/** No message repeats the value. */
export function refuseInlineSecrets(
  file: string,
  items: readonly HclItem[],
  findings: Findings,
  parent = '',
): void {
  for (const item of items) {
    const name = parent === 'headers' && !PUBLIC_HEADER.test(nameOf(item)) ? 'secret' : folded(nameOf(item));
    refuseInlineSecrets(file, itemsOf(item.value), findings, name);
    if (!textsOf(item.value).some((text) => isSecret(name, text))) continue;
    const remedy =
      name === 'connectionurl'
        ? 'name a password file with "passfile"'
        : 'write "file://PATH" or "env://VARIABLE" in its place';
    findings.problem(
      placeOf(file, positionOf(item)),
      `"${nameOf(item)}" contains a secret, and the description is a public file: ${remedy} (docs/deploy-reference.md#secrets)`,
    );
  }
}

function isSecret(name: string, text: string): boolean {
  if (SECRET_TEXT.test(text)) return true;
  if (text === '' || REFERENCE.test(text)) return false;
  if (name === 'url') return text.includes('?');
  return PATH_OR_SECRET.test(name) ? !text.startsWith('/') : SECRET_NAME.test(name) && !NO_SECRET.test(name);
}

function textsOf(value: HclValue): readonly string[] {
  if (value.kind === 'list') return value.items.flatMap(textsOf);
  return value.kind === 'string' || value.kind === 'number' ? [String(value.value)] : [];
}
