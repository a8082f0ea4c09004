/** The tables of docs/formats/storage-keys.md. */
import type { KeyFamily } from '@holdfast/core/model/logical/key-table';
import { asInSnapshot } from '@holdfast/core/model/logical/recovery';
import { KEY_TABLES } from '@holdfast/core/requests/system/testing/declared-keys';

/** Keeps the page's introduction, and replaces all its sections. */
export function withStorageKeys(page: string): string {
  const sections = KEY_TABLES.map(
    ({ title, keys }) =>
      `\n## ${title}\n\n| Keys | Class | Recovery |\n|---|---|---|\n${keys.families.map(lineOf).join('')}`,
  );
  return page.split('\n## ')[0] + sections.join('');
}

function lineOf(family: KeyFamily): string {
  const { keys, names, isLocal, recover, revokes } = family;
  const pattern = names ? ` matching \`${names.source.replaceAll('\\/', '/').replaceAll('|', '\\|')}\`` : '';
  const source =
    recover === asInSnapshot ? 'snapshot' : revokes ? 'later and stranded writes' : 'later writes';
  return `| \`${keys}\`${pattern} | ${family.class}${isLocal ? ', local' : ''} | ${recover ? source : 'left out'} |\n`;
}
