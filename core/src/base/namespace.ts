/** A namespace, as mounts, tokens and requests name it. Undefined means the root namespace everywhere. */
import { fromHex, text, toHex, utf8 } from './bytes.ts';

export type Namespace = {
  readonly id: string;
  /** The path from the root, with a trailing slash: `engineering/payments/`. It never changes. */
  readonly path: string;
};

/** The length of a new ID. A namespace from OpenBao keeps its six characters, because its tokens and lease IDs end in them. */
export const NAMESPACE_ID_LENGTH = 5;
const ID_LENGTH_MAX = 6;

/** The types of the mounts that every namespace has. */
export const BUILTIN_TYPES = ['system', 'identity', 'token', 'cubbyhole'] as const;
export type BuiltinType = (typeof BUILTIN_TYPES)[number];

const ID = /^[0-9A-Za-z]{5,6}$/;
const BUILTIN_UUID = /^00000000-0000-0000-000([1-4])-(?=.{12}$)(?:00)?([0-9a-f]+)$/;

export function isNamespaceId(id: string): boolean {
  return ID.test(id);
}

export function namespacePath(namespace: Namespace | undefined): string {
  return namespace?.path ?? '';
}

export function namespaceId(namespace: Namespace | undefined): string {
  return namespace?.id ?? 'root';
}

/** The value of the namespace label in Vault's metrics. */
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

/** Converts a path from the root into one relative to `namespace`. */
export function relativeTo(namespace: Namespace | undefined, path: string): string {
  return path.slice(namespacePath(namespace).length);
}

/** Tokens, accessors and lease IDs of a namespace end in a dot and its ID, as in Vault. */
export function withNamespaceSuffix(value: string, namespace: Namespace | undefined): string {
  return namespace === undefined ? value : `${value}.${namespace.id}`;
}

/** The ID that `withNamespaceSuffix` has added. */
export function namespaceSuffixOf(value: string): string | undefined {
  if (!value.includes('.', value.length - ID_LENGTH_MAX - 1)) return undefined;
  const id = value.slice(value.lastIndexOf('.') + 1);
  return isNamespaceId(id) ? id : undefined;
}

/** The common prefix of the UUIDs of all built-in mounts of this type. */
export function builtinUuidPrefix(type: BuiltinType): string {
  return `00000000-0000-0000-000${BUILTIN_TYPES.indexOf(type) + 1}-`;
}

/**
 * The UUID of a built-in mount. It is derived from the namespace ID, so that a storage key identifies its namespace. An ID has no
 * zero byte, so the padding causes no collision.
 */
export function builtinUuid(type: BuiltinType, id: string): string {
  return builtinUuidPrefix(type) + toHex(utf8(id)).padStart(2 * ID_LENGTH_MAX, '0');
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
