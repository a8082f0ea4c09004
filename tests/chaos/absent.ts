/** Faults of the table in tests/chaos/README.md that no scenario here injects, each with the reason. */
export const ABSENT: readonly { readonly row: string; readonly why: string }[] = [
  {
    row: 'C18',
    why: 'the web interface open during a failover needs a browser: npm run proof -- web/e2e',
  },
];
