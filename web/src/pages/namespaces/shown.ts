/** A namespace as sys/namespaces shows it. */
export type ShownNamespace = {
  readonly id: string;
  /** The path from the root namespace. */
  readonly path: string;
  readonly custom_metadata: Readonly<Record<string, string>>;
  readonly locked: boolean;
};

export const CRUMBS = [{ to: '/namespaces', label: 'Namespaces' }] as const;
