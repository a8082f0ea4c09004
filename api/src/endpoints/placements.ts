/** Where operations run, in the combinations that many of them share. `OperationDeclaration` explains the values. */

/** Every node answers by itself, from the data that the clusters share. */
export const SERVED_EVERYWHERE = { onStandbyNode: 'serve', onPerformanceSecondary: 'serve' } as const;

/** Every node answers by itself, from its own cluster's data. */
export const SERVED_LOCALLY = { onStandbyNode: 'serve', onPerformanceSecondary: 'local' } as const;

/** A write without a response body, which a performance secondary forwards to its primary. */
export const FORWARDED_WRITE = { status: 204, onPerformanceSecondary: 'forward' } as const;
