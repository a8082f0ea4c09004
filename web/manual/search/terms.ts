/** Turns text into search terms. Pages and questions go through the same steps, so that their spellings meet. */
import { stemmer } from 'stemmer';

const STOP_WORDS = new Set(
  `a about am an and any anyone are as at be been but by can could did do does for from get got had happen happens has have
  holdfast how i if in into is it its just like look may me mean means much must my need of on or our please should so somebody someone
  that the their them then there these they this to up us want was we were what when where which why will with would
  you your s still between difference vs versus hashicorp`.split(/\s+/),
);

/** These may be rare in the manual, yet they say little about a question's subject. */
const VAGUE = new Set(
  `actually after again all already also another back before belong best bring came come correct currently during each every exactly far give go
  good know let lie make many new now often one only open other out possible really right run last next week night today yesterday safe same see show some take tell than thing think
  too try use way whether while without work wrong although almost brand certain completely entire ever everything further goes particular
  procedure properly quickly recommended say specific step suddenly supposed usually very whole`
    .split(/\s+/)
    .map(stemmer),
);

/** One thing that is written in several ways. */
const SPELLINGS: readonly (readonly [RegExp, string])[] = [
  [/\b(fail|switch|cut)(?:s|es|ed|ing)?[ -](over|back)\b/g, '$1$2'],
  [/\b(back|set|clean)(?:s|ed|ing|ting)?[ -]up\b/g, '$1up'],
  [/\b(roll|put)(?:s|ed|ing|ting)?[ -]back\b/g, '$1back'],
  [/\b(?:log|sign)(?:s|ged|ging)?[ -]in\b/g, 'login'],
  [/\b(step|shut)(?:s|ped|ping|ting)?[ -]down\b/g, '$1down'],
  [/\bdr (secondar|primar)/g, '$1'],
  [/\b(?:dr|standby|passive) (?:site|cluster|region)s?\b/g, 'secondary'],
  [/\bmain (?:site|cluster|region)\b/g, 'primary'],
  [/\bdie[sd]\b/g, 'down'],
  [/\b(?:failed|broken|dead) (?:node|server|host|machine)/g, 'down node'],
  [/\bon[ -]call\b/g, 'oncall'],
  [/\b(?:turn|switch)(?:ed|ing)? off\b/g, 'disable'],
  [/\b(?:turn|switch)(?:ed|ing)? on\b/g, 'enable'],
  [/\bdata ?cent(?:er|re)s?\b/g, 'site'],
  [/\b(?:cannot|\w+n['’]t)\b/g, 'not'],
  [/\bnot supported\b/g, 'unsupported'],
  [/\b(?:requests|reads|writes|operations) per second\b/g, 'throughput'],
  [/\bkeeps (?=\w+ing\b)/g, ''],
  [/\block(?:s|ed)? out\b/g, 'lockout'],
  [/\bsingle sign[ -]on\b/g, 'sso'],
  [/\b(?:two|multi|second)[ -]factor\b/g, 'mfa'],
  [/\bactive directory\b/g, 'ldap'],
  [/\bhardware security modules?\b/g, 'hsm'],
  [/\bbreak[ -](?:the )?glass\b/g, 'breakglass'],
  [/\block(?: \w+)? down\b/g, 'lockdown'],
  [/\bfollowers?\b/g, 'node'], // Not the command `follow`.
  [/\bcommand[ -]line\b/g, 'cli'],
  [/\bactivation\b/g, 'enrollment'], // Its stem would be that of "active".
  [/\boom(?:[ -]?kill\w*)?\b|\bout[ -]of[ -]memory\b/g, 'oom memory'], // Elsewhere, to kill is to revoke.
  [/\b(?:floods|flooding|hammer\w*|spam\w*|noisy|runaway)\b/g, 'overload'], // A flooded site is down.
  [/\bintegrated storage\b/g, 'raft'],
  [/\bdisaster recovery\b/g, 'dr'],
  [/\bhigh(?:ly)? availab\w+/g, 'ha'],
];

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

/** Lowercase words and flags between spaces, so that `includes` compares whole ones. */
export function literal(text: string): string {
  return ` ${(text.toLowerCase().match(WORD_OR_FLAG) ?? []).join(' ')} `;
}

function termsOfWord(word: string): readonly string[] {
  const parts = word.split(/[_./-]/);
  const stems = parts.filter((part) => !STOP_WORDS.has(part)).map(stemmer);
  return parts.length > 1 ? [...stems, word] : stems;
}
