/** Turns text into search terms. Pages and questions go through the same steps, so that their spellings meet. */
import { stemmer } from 'stemmer';

const STOP_WORDS = new Set(
  `a about am an and any anyone are as at be been but by can could did do does for from get got had happen happens has have
  holdfast how i if in into is it its just like look may me mean means much must my need of on or our please should so somebody someone
  that the their them then there these they this to up us want was we were what when where which why will with would
  you your s still between difference`.split(/\s+/),
);

/** These may be rare in the manual, yet they say little about a question's subject. */
const VAGUE = new Set(
  `actually after again all already also another back before belong best bring came come correct currently during each every exactly far give go
  good know let lie make many new now often one only open other out possible really right run last next week night today yesterday safe same see show some take tell than thing think
  too try use way whether while without work wrong`
    .split(/\s+/)
    .map(stemmer),
);

/** One thing that is written in several ways. */
const SPELLINGS: readonly (readonly [RegExp, string])[] = [
  [/\b(fail|switch)(?:s|es|ed|ing)?[ -](over|back)\b/g, '$1$2'],
  [/\b(back|set)(?:s|ed|ing|ting)?[ -]up\b/g, '$1up'],
  [/\b(roll|put)(?:s|ed|ing|ting)?[ -]back\b/g, '$1back'],
  [/\b(?:log|sign)(?:s|ged|ging)?[ -]in\b/g, 'login'],
  [/\bdr (secondar|primar)/g, '$1'],
  [/\bdie[sd]\b/g, 'down'],
  [/\b(?:failed|broken|dead) (?:node|server|host|machine)/g, 'down node'],
  [/\bon[ -]call\b/g, 'oncall'],
  [/\b(?:turn|switch) off\b/g, 'disable'],
  [/\b(?:turn|switch) on\b/g, 'enable'],
  [/\bdata ?cent(?:er|re)s?\b/g, 'site'],
  [/\b(?:cannot|\w+n['’]t)\b/g, 'not'],
];

/** A question with one word of a row also finds the others, which count less. */
const SYNONYMS = `
  down dead crashed outage offline unreachable gone
  lost lose loss forgot
  delete remove decommission
  recover undelete recovery
  rollback revert undo
  application app client
  upgrade update
  rotate renew replace change
  expire expiry
  pause suspend disable stop
  setup configure config enable
  create generate make
  add join
  lag behind delay
  latency rtt distance slow
  node server host machine
  certificate cert tls ssl
  automatic auto
  kubernetes k8s helm
  postgresql postgres
  metrics prometheus scrape
  test verify check
  drill rehearse practice
  corrupt damage
  directory folder
  permission policy rights
  port firewall
  memory ram
  hardware cpu
  migrate move
  backup snapshot
  retention retain keep kept
  quorum majority
  docker container
  overwrite overwrote overwritten
  leak stolen compromised exposed
  break broken partition cut
  admin administrator
  leader active
  size big large space
  resync reindex sync
  succeed success status
  schedule interval frequency`
  .trim()
  .split('\n')
  .map((row) => row.trim().split(' ').map(stemmer));

/** A word, or a name such as `max_loss`, `keep-keys` or `sys/health`. */
export const WORD = /[\p{L}\p{N}]+(?:[_./-][\p{L}\p{N}]+)*/gu;

const WORD_OR_FLAG = new RegExp(`-?${WORD.source}`, 'gu');

/** The manual repeats a few thousand words, and stemming them is most of the work of indexing. */
const known = new Map<string, readonly string[]>();

/** A name yields its parts, and also itself. */
export function termsOf(text: string): string[] {
  const spelled = SPELLINGS.reduce((all, [pattern, one]) => all.replace(pattern, one), text.toLowerCase());
  return (spelled.match(WORD) ?? []).flatMap((word) => {
    const terms = known.get(word) ?? termsOfWord(word);
    known.set(word, terms);
    return terms;
  });
}

export function isVague(term: string): boolean {
  return VAGUE.has(term);
}

export function synonymsOf(term: string): readonly string[] {
  return SYNONYMS.filter((row) => row.includes(term)).flatMap((row) => row.filter((other) => other !== term));
}

/** Lowercase words and flags between spaces, so that `includes` compares whole ones. */
export function literal(text: string): string {
  return ` ${(text.toLowerCase().match(WORD_OR_FLAG) ?? []).join(' ')} `;
}

function termsOfWord(word: string): readonly string[] {
  const parts = word.split(/[_./-]/);
  const stems = parts.filter((part) => !STOP_WORDS.has(part)).map(stemmer);
  return parts.length > 1 ? [...stems, word] : stems;
}
