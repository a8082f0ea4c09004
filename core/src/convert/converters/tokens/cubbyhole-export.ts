/**
 * Exports cubbyholes to Vault or OpenBao. Only its token can read a cubbyhole, so only those of tokens that the operator supplied
 * are exported. A token's status is `returns` if it is exported, and `isGiven` means that the operator supplied it. The target
 * names a cubbyhole's folder by the token's cubbyhole ID, or else by a salted hash of the token.
 */
import { utf8 } from '../../../base/bytes.ts';
import { CUBBYHOLE_PREFIX } from '../../../model/tokens/keys.ts';
import { isWrappingToken } from '../../../model/tokens/token.ts';
import type { WrapRecord } from '../../../model/wrapping/wrap.ts';
import type { Exporter, ExportItem, ExportSection } from '../../contract/exporter.ts';
import { durationOf, fieldsOf } from '../../contract/fields.ts';
import { saltedSha1 } from './source-token.ts';
import { builtInMount, targetTokens } from './target-tokens.ts';
import { clientOf, cubbyholeIdOf } from './token-export.ts';

const NOT_GIVEN =
  'the cubbyholes of these tokens are not exported, because the tokens are not in the -tokens file';
const OWN_NAMESPACE =
  'OpenBao has a cubbyhole for each namespace, and a token finds its secrets only in that of its own namespace';

const OF_ROOT: readonly ExportSection[] = [
  { keys: CUBBYHOLE_PREFIX, export: exportEntry, ifLeftOut: 'nothing' },
];

export const cubbyholeExporter: Exporter = {
  sections: ({ entry }) => (entry.namespace === undefined ? OF_ROOT : []),
};

async function exportEntry(root: ExportItem): Promise<void> {
  const [id = ''] = root.name.split('/', 1);
  const path = root.name.slice(id.length + 1);
  const tokens = await targetTokens(root);
  const token = await tokens.statusOf(id);
  if (token.kind !== 'returns') return;
  const isWrapping = isWrappingToken(token.entry);
  const client = `/${clientOf(token.entry)}`;
  // The export of the token itself reports a wrapped response that is lost.
  if (!token.isGiven) return isWrapping ? undefined : root.report('loss', NOT_GIVEN, client);
  const item = await root.at(builtInMount(root, 'cubbyhole', token.home));
  await item.part(client, async () => {
    const folder =
      cubbyholeIdOf(tokens, token) ||
      saltedSha1(item, utf8(item.mount.uuid), tokens.nameOf(token.home, token.text));
    item.put(`${folder}/${path}`, isWrapping && path === 'wrapinfo' ? wrapInfoOf(item.json()) : item.value);
    if (!isWrapping && item.namespaces().length > 1) root.report('note', OWN_NAMESPACE, '');
  });
}

function wrapInfoOf(record: WrapRecord): object {
  return fieldsOf(record, {
    creation_ttl: (seconds) => ({ creation_ttl: durationOf(seconds * 1000) }),
    creation_time: 'creation_time',
    creation_path: 'creation_path',
  });
}
