/**
 * Detects secrets in a deployment's description file. That file is kept in git, and its stanzas are copied into public files, so
 * it may refer to secrets but must not contain any.
 */
import { undefinedOnError } from '@holdfast/api/values';
import type { HclItem, HclValue } from '@holdfast/core/base/hcl/ast';
import { parseHcl } from '@holdfast/core/base/hcl/parse';
import { folded } from '../config/block-reader.ts';
import { type Findings, positionText, sourcePosition } from '../config/findings.ts';
import { itemsOf, nameOf, positionOf } from './hcl-items.ts';

/** Matches the names (in lower case, without "-" and "_") of secret settings, including a hook's headers and variables. */
const SECRET_NAME =
  /(?:token|secret|password|passphrase|authorization|cookie|(?:secret|secretaccess|current|previous|api)key|^pin)$/;
/** Any header of a hook may be a credential, except these. */
const PUBLIC_HEADER = /^(?:accept|content-type|host|user-agent)$/i;
const NO_SECRET = /^(?:maxjsontoken|allowforwardingviatoken)$/;
/** These take a path, or the secret itself. */
const PATH_OR_SECRET = /^(?:credentials|tlsclientkey)$/;
const SECRET_TEXT = /PRIVATE KEY|:\/\/[^/:\s]*:.*@|(?:password|token|secret)\s*=/is;
const REFERENCE = /^(?:file:\/\/.+|env:\/\/\w+)$/;

/** A word that announces a credential, in the name of a variable, a flag, a header or a parameter. */
const CREDENTIAL_WORD =
  /key|token|secret|pass|pwd|auth|cred|cookie|signature|dsn|(?:^|[^a-z])(?:pin|pw|sig|pat|psk)$/i;
/** Flags of common programs that take a user and password. */
const CREDENTIAL_FLAG = /^(?:-[uUpPa]|--(?:proxy-)?user)$/;
/** `name=value`, `name: value` or `--name value` inside a text, where the value is neither a path nor a variable. */
const NAMED_VALUE = /(?:([\w-]+)["']?\s*[=:]|(?:^|\s)(--?[\w-]+)\s)\s*["']?(?![/$@\s"'-])(?=.)/g;
const CREDENTIAL_TEXT =
  /\b(?:bearer|basic)\s+[^\s$]|\b(?!postgres)[a-z][a-z\d+]*:\/\/[^/\s]+@|\bhttps?:\/\/\S+\?\S|^[^\s:/@]+:[^\s/@]+@/i;
/** Matches text that looks randomly generated: letters mixed with digits, a long run of letters, or a UUID. */
const GENERATED_TEXT =
  /(?<![a-z\d])(?=[a-z]*\d)(?=\d*[a-z])[a-z\d]{12}|[a-z]{24}|[a-f\d]{8}(?:-[a-f\d]{4}){3}-/i;
/** Settings whose values look generated, and are public. */
const IDENTIFIER = /(?:id|arn|hosts|image|name|label|ring|key|project|bucket|slot|loadbalancers|^to)$/;
const AUTHORITY = /(?<=:\/\/)[^/\s]*|(?<=\bhost=)\S+/g;
const REMEDIES: Readonly<Record<string, string>> = {
  command: 'have the program read it from a file in "files", or from a variable in "pass_env"',
  env: 'set it in holdfast.env, and name it in "pass_env"',
  url: 'write "file://PATH" or "env://VARIABLE" in place of the whole URL',
};
const REMEDY = 'keep it in a file in secrets/';

/**
 * Returns warnings about values that may be credentials, judged by their shape and their surroundings. They are accepted, because
 * many are harmless. No note repeats the value.
 */
export function credentialNotes(file: string, items: readonly HclItem[]): readonly string[] {
  return suspectedCredentials(items).map(({ item, parent }) => {
    const remedy = REMEDIES[parent === 'env' ? parent : folded(nameOf(item))] ?? REMEDY;
    return `${positionText(sourcePosition(file, positionOf(item)))}: "${nameOf(item)}" may contain a credential, and is copied into files for git. If it does, replace the credential, and ${remedy} (docs/deploy-reference.md#secrets).`;
  });
}

/** A line of a generated file's diff, without a value that may be a credential. That includes one that is being removed. */
export function withoutCredential(line: string): string {
  const [, start = '', setting = ''] = /^([-+ ]\s*)(\S+\s*=.*)$/.exec(line) ?? [];
  // A line that is not a setting of HCL has no items.
  const items = undefinedOnError(() => parseHcl(setting).items) ?? [];
  // The line does not show its block, so a name in capitals counts as a variable.
  const isHidden = suspectedCredentials(items, /^"?[A-Z]/.test(setting) ? 'env' : '').length > 0;
  return isHidden ? `${start}${setting.slice(0, setting.indexOf('='))}= (hidden)` : line;
}

function suspectedCredentials(
  items: readonly HclItem[],
  parent = '',
): readonly { item: HclItem; parent: string }[] {
  return items.flatMap((item) => {
    const texts = textsOf(item.value);
    const label = parent === 'env' ? nameOf(item) : '';
    const isIdentifier = parent !== 'env' && IDENTIFIER.test(folded(nameOf(item)));
    const isDoubtful = texts.some((text, at) => {
      const before = texts[at - 1] ?? '';
      return mayBeCredential(text, /^--?[\w-]+$/.test(before) ? before : label, isIdentifier);
    });
    return [
      ...(isDoubtful ? [{ item, parent }] : []),
      ...suspectedCredentials(itemsOf(item.value), folded(nameOf(item))),
    ];
  });
}

/** Whether `text` looks like a credential. `label` is the variable or flag that it is the value of. */
function mayBeCredential(text: string, label: string, isIdentifier: boolean): boolean {
  if (text === '' || REFERENCE.test(text) || /^\/\S*$/.test(text)) return false;
  const announces = (name: string) => CREDENTIAL_WORD.test(name) || CREDENTIAL_FLAG.test(name);
  if (CREDENTIAL_TEXT.test(text) || (announces(label) && !text.startsWith('-'))) return true;
  if (isIdentifier) return false;
  const rest = text.replace(AUTHORITY, '');
  const names = [...rest.matchAll(NAMED_VALUE)].map(([, name, flag]) => name ?? flag ?? '');
  return names.some(announces) || GENERATED_TEXT.test(rest);
}

/** Reports each secret that is written inline. No message repeats the value. */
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
      sourcePosition(file, positionOf(item)),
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
