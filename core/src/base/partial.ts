/** A `T` whose other members call `missing`. Those that it has cost no more than in any object. */
export function partial<T extends object>(members: Partial<T>, missing: (name: string) => never): T {
  const others = new Proxy(
    {},
    // A promise asks its value for `then`.
    { get: (_, name) => (typeof name === 'symbol' || name === 'then' ? undefined : missing(name)) },
  );
  return Object.setPrototypeOf(members, others);
}
