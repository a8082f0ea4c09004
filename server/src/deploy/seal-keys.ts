/**
 * The key of `seal "static" {}`. There is one for each site, and only the first run of `deploy generate` creates it. Keys are
 * added to the draft, the files that this run will write, where the kind `key` is never replaced.
 */

import { randomBytes } from 'node:crypto';
import { basename } from 'node:path';
import type { SealStanza } from '../config/seal-stanza.ts';
import type { Site } from './description.ts';
import { checksum, type Draft } from './draft.ts';
import { LAYOUT } from './layout.ts';

/** A generated seal key. `text` is the secret key in hex. `id` is a hash of its 256 random bits, so it may be public. */
export type SealKey = { readonly id: string; readonly text: string };

const KEY_BYTES = 32;
const ID_CHARACTERS = 16;

/** Whether a seal is `static` without a key of its own, so that one is generated for it. */
export function usesGeneratedKey({ type, values }: SealStanza): boolean {
  return type === 'static' && !values.has('current_key') && !values.has('current_key_id');
}

/** Loads or generates a site's seal key. `lockedId` is the key ID of the last run, or ''. Throws ConfigError. */
export function sealKeyOf(site: Site, lockedId: string, draft: Draft): SealKey | undefined {
  if (!site.seals.some(usesGeneratedKey)) return undefined;
  const path = LAYOUT.sealKey(site.name);
  const content =
    draft.read(path) ?? (draft.isNew ? `${randomBytes(KEY_BYTES).toString('hex')}\n` : undefined);
  const restore = `restore it from your copy of ${LAYOUT.secrets}/, or from the seal-*.key on a host of that site`;
  if (content === undefined) {
    const create =
      lockedId === '' ? '. If the site never had one, create it with "openssl rand -hex 32"' : '';
    throw draft.refusal(
      path,
      `is missing, and an existing deployment never gets a new seal key: ${restore}${create}`,
    );
  }
  const hex = String(content).trim().toLowerCase();
  if (!/^[\da-f]{64}$/.test(hex)) throw draft.refusal(path, `must be ${KEY_BYTES} bytes in hex: ${restore}`);
  const id = checksum(hex).slice(0, ID_CHARACTERS);
  if (lockedId !== '' && id !== lockedId)
    throw draft.refusal(path, `is not the key ${lockedId} of this deployment: ${restore}`);
  draft.want(path, content, 'key');
  return { id, text: `${hex}\n` };
}

/**
 * Refuses a change to a static seal's key file that the operator supplies, unless `changesSeal` confirms it. The former key is
 * then kept, because the nodes' data needs it. `before` lists the site's hosts in the last run.
 */
export function guardSuppliedKeys(
  site: Site,
  before: readonly string[],
  changesSeal: boolean,
  draft: Draft,
): void {
  const references = site.seals.flatMap(({ values }) =>
    ['current_key', 'previous_key'].flatMap((name) => values.get(name) ?? []),
  );
  for (const { value, place } of references) {
    const name = basename(value);
    const [was, is] = [before, site.hosts].map(([host = '']) => `${LAYOUT.nodeSecrets(host)}/${name}`) as [
      string,
      string,
    ];
    const wanted = draft.files.get(is)?.content;
    const former = wanted && draft.read(was);
    if (former === undefined || wanted?.equals(former)) continue;
    if (changesSeal) draft.want(LAYOUT.replaced(was, checksum(former)), former, 'key');
    else
      draft.findings.problem(
        place,
        `the seal key ${name} differs from ${was}, and the nodes may no longer unseal: restore it from there, or confirm with -change-seal`,
      );
  }
}
