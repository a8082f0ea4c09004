/** The filter of an event subscription: parsed, and then run on short and long paths. */
import { Refusal } from '../../../core/src/base/refusal.ts';
import { parseEventFilter } from '../../../core/src/model/events/filter.ts';
import { loadRegex } from '../../../server/src/audit/regex.ts';
import { repeated, seed, type Target, utf8Text } from './target.ts';

const FIELDS = {
  event_type: 'kv-v2/data-write',
  operation: 'data-write',
  source_plugin_mount: 'kv/',
  namespace: '',
};
const PATHS = ['', 'a', 'kv/data/é', 'a'.repeat(4096)];
const OPTIONAL_LETTERS = Array.from({ length: 450 }, (_, n) => `${String.fromCharCode(256 + 2 * n)}?`);

export const EVENT_FILTER: Target = {
  name: 'event-filter',
  seeds: [
    'data_path == a or "/data_path" == "kv/data/\\u00e9" and operation != write',
    'not (kv in data_path) and namespace is not empty or event_type not contains `v1`',
    'data_path matches `(?i)^kv/(data|[a-z]{2,8})/\\pL+.*\\b$`',
  ].map(seed),
  dictionary: [
    ' or ',
    ' and ',
    'not ',
    'data_path == a',
    ...'( ) ` " | .* {999} {0,30} (?i) \\pL \\Q \\E [^ -\\x{ffff}]'.split(' '),
  ],
  async run(input) {
    const filter = await parseEventFilter(utf8Text(input), loadRegex);
    for (const path of PATHS)
      if (filter.matches({ ...FIELDS, data_path: path }) && filter.dataPaths?.includes(path) === false)
        throw new Error('it matches a path that it does not name');
    return filter;
  },
  refuses: (failure) =>
    failure instanceof Refusal
      ? failure.status === 400
      : String(failure) === 'RangeError: too costly to match',
  inputBytesMax: 4096,
  cost: 4,
  large: [
    repeated('(', 64 * 1024),
    repeated('not ', 32 * 1024, '', 'data_path == a'),
    repeated('\\"', 32 * 1024, 'data_path == "'),
    ...[
      Array.from({ length: 512 }, (_, n) => `data_path == "kv/data/${n}"`),
      Array(512).fill(`${'('.repeat(22)}data_path == b${')'.repeat(22)}`),
      Array(512).fill('aaaaab in data_path'),
      Array(100).fill('data_path matches `a*b`'),
    ].map((terms) => seed(terms.join(' or '))),
    ...[
      `${'.*'.repeat(1000)}!`,
      `${'(\\B|a)*'.repeat(280)}!`,
      '.{0,1000}.{0,1000}!',
      '(?i)\\pL{0,350}!',
      `(?i)${'[B-\\777]'.repeat(250)}`,
      `^${OPTIONAL_LETTERS.join('')}$`,
      '{1'.repeat(16_000),
    ].map((source) => seed(`data_path matches \`${source}\``)),
  ],
};
