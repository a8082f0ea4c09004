/**
 * Runs a program that re2js has compiled, and counts the steps. The library's matchers cannot be stopped, and their worst case is
 * a hundred times what an ordinary expression of the same size takes. All alternatives advance together (Thompson, 1968).
 */

export type Program = { readonly start: number; readonly inst: readonly Instruction[] };

type Instruction = {
  readonly op: number;
  readonly out: number;
  readonly arg: number;
  matchRune(codePoint: number): boolean;
};

/** The opcodes of re2js. Every operation from `rune` on consumes one character. */
const OP = { alternative: 1, assertion: 4, fail: 5, match: 6, rune: 8 } as const;
const AT = { lineStart: 1, lineEnd: 2, textStart: 4, textEnd: 8, boundary: 16, noBoundary: 32 } as const;
const NONE = -1;
const NEWLINE = 10;
const IS_WORD = Array.from({ length: 128 }, (_, code) => /\w/.test(String.fromCharCode(code)));

/** Whether `program` matches a part of `text`. `spend` gets the steps of each character. */
export function meteredMatch(
  { start, inst }: Program,
  text: string,
  spend: (steps: number) => void,
): boolean {
  const visitedAt = new Int32Array(inst.length).fill(NONE);
  const isAnchored = inst[start]?.op === OP.assertion && inst[start].arg === AT.textStart;
  let current = [start];
  let next: number[] = [];
  for (let at = 0, before = NONE; current.length > 0;) {
    const character = text.codePointAt(at) ?? NONE;
    let steps = 1;
    let isMatch = false;
    for (let state = current.pop(); state !== undefined; state = current.pop()) {
      steps += 1;
      const instruction = inst[state];
      if (instruction === undefined || visitedAt[state] === at) continue;
      visitedAt[state] = at;
      const { op, out, arg } = instruction;
      if (op >= OP.rune) {
        if (instruction.matchRune(character)) next.push(out);
      } else if (op === OP.alternative) current.push(out, arg);
      else if (op === OP.match) isMatch = true;
      else if (op === OP.assertion ? (arg & ~between(before, character)) === 0 : op !== OP.fail)
        current.push(out);
    }
    spend(steps);
    if (isMatch || character === NONE) return isMatch;
    if (!isAnchored) next.push(start);
    [current, next] = [next, current];
    before = character;
    at += character > 0xffff ? 2 : 1;
  }
  return false;
}

/** The assertions that hold between two characters. */
function between(before: number, after: number): number {
  let holds: number = isWord(before) === isWord(after) ? AT.noBoundary : AT.boundary;
  if (before === NONE) holds |= AT.textStart | AT.lineStart;
  if (before === NEWLINE) holds |= AT.lineStart;
  if (after === NONE) holds |= AT.textEnd | AT.lineEnd;
  if (after === NEWLINE) holds |= AT.lineEnd;
  return holds;
}

function isWord(character: number): boolean {
  return character !== NONE && IS_WORD[character] === true;
}
