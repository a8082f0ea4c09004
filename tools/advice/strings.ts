/** The strings of a source file as a user gets them. A part that is known only at run time becomes `‹expression›`. */
import { parseAst } from 'rolldown/parseAst';
import type { AnyJson as Node } from '../cluster/api.ts';

/** Properties that hold an identifier or a pattern, and no message. */
const NO_MESSAGE = /^(?:name|applicationName)$/;

export function stringsOf(file: string, source: string): readonly string[] {
  const nodes = nodesBelow(parseAst(source, { lang: file.endsWith('x') ? 'tsx' : 'ts' }));
  const constants = new Map<string, Node>();
  for (const { type, id, init } of nodes)
    if (type === 'VariableDeclarator' && isText(init?.body ?? init)) constants.set(id.name, init);
  const hidden = new Set<Node>();
  for (const node of nodes) {
    if (node.type === 'Property') hidden.add(node.key);
    if (NO_MESSAGE.test(node.key?.name)) hidden.add(node.value);
  }

  /** `branch` chooses the side of each condition. `known` has the arguments of the function that is being inlined. */
  function textOf(node: Node, branch: string, known: ReadonlyMap<string, string>): string {
    const inner = (part: Node) => textOf(part, branch, known);
    if (node.type === 'Literal') return String(node.value);
    if (node.type === 'JSXText') return node.value.replace(/\s+/g, ' ');
    if (node.type === 'JSXExpressionContainer') return inner(node.expression);
    if (isCode(node)) return `<code>${node.children.map(inner).join('')}</code>`;
    if (node.type === 'ConditionalExpression') return inner(node[branch]);
    if (node.type === 'BinaryExpression' && node.operator === '+') {
      hidden.add(node.left).add(node.right);
      return inner(node.left) + inner(node.right);
    }
    if (node.type === 'TemplateLiteral')
      return String.raw(
        { raw: node.quasis.map(({ value }: Node) => value.cooked) },
        ...node.expressions.map(inner),
      );
    const code = source.slice(node.start, node.end);
    if (/^(?:\w+\.)*program$/.test(code)) return 'holdfast';
    const unknown = `‹${code.replace(/[^\w.]+/g, '.').replace(/\.$/, '')}›`;
    const name = node.callee?.name ?? node.name;
    const constant = constants.get(name);
    if (known.has(name) || constant === undefined) return known.get(name) ?? unknown;
    const scope = new Map(known).set(name, unknown);
    for (const [at, given] of (node.arguments ?? []).entries())
      scope.set(constant.params?.[at]?.name, inner(given));
    // A part of a command counts where it is used.
    hidden.add(constant.body ?? constant);
    return textOf(constant.body ?? constant, branch, scope);
  }

  const found = nodes
    .filter((node) => isText(node) || isCode(node) || constants.has(node.callee?.name))
    .map((node) => ({
      node,
      texts: ['consequent', 'alternate'].map((side) => textOf(node, side, new Map())),
    }));
  return [...new Set(found.flatMap(({ node, texts }) => (hidden.has(node) ? [] : texts)))];
}

function isText(node: Node): boolean {
  if (node?.type === 'BinaryExpression') return node.operator === '+' && isText(node.left);
  if (node?.type === 'ConditionalExpression') return isText(node.consequent);
  return node?.type === 'TemplateLiteral' || (node?.type === 'Literal' && typeof node.value === 'string');
}

function isCode(node: Node): boolean {
  return node.openingElement?.name.name === 'code';
}

function nodesBelow(node: Node, found: Node[] = []): Node[] {
  if (typeof node !== 'object' || node === null) return found;
  if ('type' in node) found.push(node);
  for (const child of Object.values(node)) nodesBelow(child, found);
  return found;
}
