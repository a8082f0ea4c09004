/** auth/<mount>/roletag-denylist. An entry is stored under its tag in base64url, because a tag may contain slashes. */

import { awsAuthDeniedTag, awsAuthDenyList } from '@holdfast/api/endpoints/aws-auth';
import type { Migrated } from '../../../base/as-migrated.ts';
import { displayTime } from '../../../base/as-migrated.ts';
import { fromBase64Lines, toBase64Url, utf8 } from '../../../base/bytes.ts';
import { latin } from '../../../base/x509/values.ts';
import { deleting, type Route, routes } from '../../../model/logical/context.ts';
import { pageOf } from '../../../model/logical/page.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { TAG_LENGTH_MAX, verifiedTag } from './role-tag.ts';

/**
 * An entry of the deny list, with times in ms since 1970. An entry denies its tag until a tidy removes it, also after it has
 * expired.
 */
export type DeniedTag = Migrated & { readonly creationTime: number; readonly expirationTime: number };

export const DENY_LIST = 'roletag-denylist/';

export function getDeniedTag(view: ReadTx, tag: string): Promise<DeniedTag | undefined> {
  return getJson<DeniedTag>(view, DENY_LIST + nameOf(tag));
}

export function putDeniedTag(view: Tx, tag: string, entry: DeniedTag): void {
  putJson(view, DENY_LIST + nameOf(tag), entry);
}

export const denyListRoutes: readonly Route[] = [
  ...routes(awsAuthDenyList, () => ({
    async list({ view, fields }) {
      const names = await view.list(
        DENY_LIST,
        pageOf({ ...fields, after: fields.after && nameOf(fields.after) }),
      );
      return { data: { keys: names.map(decodeTag) } };
    },
  })),
  ...routes(awsAuthDeniedTag, () => ({
    async read({ view, fields }) {
      const entry = await getDeniedTag(view, decodeTag(fields.role_tag));
      if (entry === undefined) return {};
      return {
        data: {
          creation_time: displayTime(entry, 'creationTime'),
          expiration_time: displayTime(entry, 'expirationTime'),
        },
      };
    },
    async update({ view, env, fields, maxLeaseTtlMs }) {
      const tag = decodeTag(fields.role_tag);
      const { role, maxTtlMs } = await verifiedTag(view, env, tag);
      const now = env.clock.now();
      const lifeMs = Math.min(...[maxTtlMs, role.token.maxTtlMs, maxLeaseTtlMs].filter((ms) => ms > 0));
      const creationTime = (await getDeniedTag(view, tag))?.creationTime ?? now;
      putDeniedTag(view, tag, { creationTime, expirationTime: now + lifeMs });
      return NO_CONTENT;
    },
    delete: deleting(({ fields }) => DENY_LIST + nameOf(decodeTag(fields.role_tag))),
  })),
];

/** Returns the storage name of a tag. No valid tag is long enough to be truncated here. */
function nameOf(tag: string): string {
  return toBase64Url(utf8(tag).subarray(0, TAG_LENGTH_MAX + 1)) || '-';
}

/** Accepts a tag verbatim or in base64. `echo TAG | base64` adds a newline. */
export function decodeTag(given: string): string {
  const bytes = fromBase64Lines(given);
  return bytes === undefined ? given : latin(bytes).trim();
}
