/** A namespace, as mounts, tokens and requests name it. Undefined stands for the root namespace everywhere. */
import { fromHex, text, toHex, utf8 } from './bytes.ts';

export type Namespace = {
  readonly id: string;
  /** From the root, with a trailing slash: `engineering/payments/`. It never changes. */
  readonly path: string;
};

export const NAMESPACE_ID_LETTERS = 5;

/** The types of the mounts that every namespace has. */
export const BUILTIN_TYPES = ['system', 'identity', 'token', 'cubbyhole'] as const;
export type BuiltinType = (typeof BUILTIN_TYPES)[number];

const ID_SUFFIX = /\.([0-9A-Za-z]{5})$/;
const BUILTIN_UUID = /^00000000-0000-0000-000([1-4])-00([0-9a-f]{10})$/;

export function namespacePath(namespace: Namespace | undefined): string {
  return namespace?.path ?? '';
}

export function namespaceId(namespace: Namespace | undefined): string {
  return namespace?.id ?? 'root';
}

/** As Vault's metrics name it. */
export function namespaceLabel(namespace: Namespace | undefined): string {
  return namespace?.path.slice(0, -1) ?? 'root';
}

export function sameNamespace(a: Namespace | undefined, b: Namespace | undefined): boolean {
  return a?.id === b?.id;
}

/** Whether `inner` is `outer` or one of its descendants. */
export function isWithin(inner: Namespace | undefined, outer: Namespace | undefined): boolean {
  return namespacePath(inner).startsWith(namespacePath(outer));
}

/** A path from the root, as it is named inside `namespace`. */
export function relativeTo(namespace: Namespace | undefined, path: string): string {
  return path.slice(namespacePath(namespace).length);
}

/** Tokens, accessors and lease IDs of a namespace end in a dot and its ID, as in Vault. */
export function withNamespaceSuffix(value: string, namespace: Namespace | undefined): string {
  return namespace === undefined ? value : `${value}.${namespace.id}`;
}

/** The ID that `withNamespaceSuffix` has added. */
export function namespaceSuffixOf(value: string): string | undefined {
  return value.charAt(value.length - NAMESPACE_ID_LETTERS - 1) === '.'
    ? ID_SUFFIX.exec(value.slice(-NAMESPACE_ID_LETTERS - 1))?.[1]
    : undefined;
}

/** Derived from the ID, so that a storage key names its namespace. With '' it is the prefix of all such UUIDs of the type. */
export function builtinUuid(type: BuiltinType, id: string): string {
  return `00000000-0000-0000-000${BUILTIN_TYPES.indexOf(type) + 1}-00${toHex(utf8(id))}`;
}

/** The inverse of `builtinUuid`. */
export function parseBuiltinUuid(
  uuid: string,
): { readonly type: BuiltinType; readonly id: string } | undefined {
  const [, number, hex = ''] = BUILTIN_UUID.exec(uuid) ?? [];
  const type = BUILTIN_TYPES[Number(number) - 1];
  const id = type && fromHex(hex);
  return type && id && { type, id: text(id) };
}
