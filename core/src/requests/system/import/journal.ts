/**
 * sys/import/journal: a key-value store in which an import records its progress. It is replicated, so an import can resume from
 * any machine and after a promotion.
 */
import { sysImportJournal } from '@holdfast/api/endpoints/sys-import';
import { toHex, utf8 } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { getSetup } from '../../../storage/seal/setup.ts';
import { systemRoute } from '../../kernel/core.ts';
import { idOf } from './given.ts';

const ENTRIES_MAX = 500;
const ENTRY_CHARACTERS_MAX = 8192;

type Entry = readonly [name: string, text: string];

/** An entry is stored under the hash of its name, which may be as long as a storage key itself. */
function prefixOf(section: string): string {
  return `shared/import/${idOf(section)}/`;
}

export const journalRoute = systemRoute(sysImportJournal, {
  async read({ tx, env, fields: { section, after } }) {
    const prefix = prefixOf(section);
    const hashes = await tx.list(prefix, { limit: ENTRIES_MAX, ...(after && { after }) });
    const pace = paceOf(env);
    const entries: Entry[] = [];
    for (const hash of hashes) {
      const entry = await getJson<Entry>(tx, prefix + hash);
      if (entry !== undefined) entries.push(entry);
      await pace();
    }
    const next = hashes[ENTRIES_MAX - 1] ?? '';
    const setup = await getSetup(inNamespace(tx, undefined));
    return {
      data: {
        entries: Object.fromEntries(entries),
        next,
        refuses_unsupported_fields: true,
        ...(setup && { setup }),
      },
    };
  },
  async update({ tx, env, fields }) {
    const entries = Object.entries(fields.entries ?? {});
    if (
      entries.length > ENTRIES_MAX ||
      entries.some(([name, text]) => name.length + text.length > ENTRY_CHARACTERS_MAX)
    ) {
      throw badRequest(`a request has at most ${ENTRIES_MAX} entries of ${ENTRY_CHARACTERS_MAX} characters`);
    }
    const pace = paceOf(env);
    for (const [name, text] of entries) {
      const key = prefixOf(fields.section) + toHex(env.crypto.sha256(utf8(name)));
      if (text === '') tx.delete(key);
      else putJson(tx, key, [name, text] satisfies Entry);
      await pace();
    }
    return NO_CONTENT;
  },
});
