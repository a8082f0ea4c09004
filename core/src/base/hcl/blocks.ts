/** Reads blocks and attributes from an HCL tree, whichever of the equivalent syntaxes was used. */
import type { Steps } from '../pace.ts';
import { HclError, type HclItem, type HclObject, type HclPosition, type HclValue } from './ast.ts';

export type Block = {
  readonly labels: readonly string[];
  readonly body: HclObject;
  readonly position: HclPosition;
};

/**
 * The blocks called `name` with `labelCount` labels. `path "a" {…}`, `path = { a = {…} }`, and in JSON
 * `{"path": {"a": {…}}}` and `{"path": [{"a": {…}}]}` all give the label "a". Throws HclError for anything else
 * under that name.
 */
export function blocks(object: HclObject, name: string, labelCount: number): readonly Block[] {
  return [...eachBlock(object, name, labelCount)];
}

/** Like `blocks`, but lazy, for documents with thousands of blocks. */
export function* eachBlock(
  object: Pick<HclObject, 'items'>,
  name: string,
  labelCount: number,
): Generator<Block> {
  for (const { keys, value } of object.items) {
    const key = keys[0];
    if (key?.text !== name) continue;
    const labels = keys.slice(1).map((label) => label.text);
    yield* blocksIn(value, labels, labelCount, key.position, name);
  }
}

function* blocksIn(
  value: HclValue,
  labels: readonly string[],
  labelCount: number,
  position: HclPosition,
  name: string,
): Generator<Block> {
  if (value.kind === 'list') {
    for (const item of value.items) yield* blocksIn(item, labels, labelCount, item.position, name);
  } else if (value.kind !== 'object' || labels.length > labelCount) {
    throw new HclError(`"${name}" must be a block with ${labelCount} labels`, position);
  } else if (labels.length === labelCount) {
    yield { labels, body: value, position };
  } else {
    for (const item of value.items) {
      const more = item.keys.map((key) => key.text);
      yield* blocksIn(item.value, [...labels, ...more], labelCount, item.keys[0]?.position ?? position, name);
    }
  }
}

/** Throws HclError at the first item of `object` whose name is not in `known`. */
export function onlyKeys(object: HclObject, known: ReadonlySet<string>, where: string): void {
  for (const item of object.items) {
    const key = item.keys[0];
    if (key !== undefined && !known.has(key.text)) {
      throw new HclError(`invalid key "${key.text}"${where}`, key.position);
    }
  }
}

/** The items called `name` that have no labels, in source order. */
export function itemsNamed(object: HclObject, name: string): readonly HclItem[] {
  return object.items.filter((item) => item.keys.length === 1 && item.keys[0]?.text === name);
}

/** The last item called `name`, which wins where only one is allowed. */
export function lastItemNamed(object: HclObject, name: string): HclItem | undefined {
  return itemsNamed(object, name).at(-1);
}

const STEP_ITEMS = 256;

/** The first key that an object assigns for the second time, in `value` or below it. Blocks may repeat. */
export function* repeatedKey(value: HclValue): Steps<HclItem['keys'][number] | undefined> {
  if (value.kind !== 'list' && value.kind !== 'object') return undefined;
  const assigned = new Set<string>();
  let seen = 0;
  for (const item of value.items) {
    const key = 'keys' in item && item.assigned ? item.keys[0] : undefined;
    if (key !== undefined && assigned.has(key.text)) return key;
    if (key !== undefined) assigned.add(key.text);
    const below = yield* repeatedKey('keys' in item ? item.value : item);
    if (below !== undefined) return below;
    if (++seen % STEP_ITEMS === 0) yield;
  }
  return undefined;
}

/** Converts a value to plain JSON; objects have no prototype. Labels become nested objects. */
export function toPlainJson(value: HclValue): unknown {
  switch (value.kind) {
    case 'object': {
      // `Object.create(null)` would allocate a hash table, which triples the memory of a policy's small objects.
      const out: Record<string, unknown> = Object.setPrototypeOf({}, null);
      for (const item of value.items) {
        const [key, ...labels] = item.keys;
        if (key !== undefined)
          out[key.text] = labels.reduceRight<unknown>(
            (inner, label) => ({ [label.text]: inner }),
            toPlainJson(item.value),
          );
      }
      return out;
    }
    case 'list':
      return value.items.map(toPlainJson);
    default:
      return value.value;
  }
}

/** Formats an error as Vault does: `At 3:7: message`. */
export function hclErrorText(error: HclError): string {
  return `At ${error.position.line}:${error.position.column}: ${error.message}`;
}
