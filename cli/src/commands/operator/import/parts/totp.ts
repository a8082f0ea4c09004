/** Imports TOTP keys from a Vault or OpenBao server. Only its sys/raw shows them, so they are skipped without it. */
import { totpKey } from '@holdfast/api/endpoints/totp';
import { pick } from '../fields.ts';
import type { ImportContext, Section } from '../section.ts';
import { namedSection } from '../settings.ts';

export function* totp(context: ImportContext): Iterable<Section> {
  const { raw, report, mount } = context;
  yield namedSection(context, totpKey, async (shown, name) => {
    if (raw === undefined)
      return report.leave(
        `${mount}keys/${name}`,
        'the key is not readable; enrol it again, or use -source-raw',
      );
    return new Map([...shown, ...pick(await raw.json(`key/${name}`), ['key', 'skew'])]);
  });
}
