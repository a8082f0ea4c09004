/**
 * Builds a `T` from some of its properties; reading any other calls `missing`. The given properties are as fast as in a plain
 * object.
 */
export function partial<T extends object>(properties: Partial<T>, missing: (name: string) => never): T {
  const others = new Proxy(
    {},
    // Resolving a promise reads `then` from its value.
    { get: (_, name) => (typeof name === 'symbol' || name === 'then' ? undefined : missing(name)) },
  );
  return Object.setPrototypeOf(properties, others);
}
