/** As in the API's paths and the names of metrics. */
export type ReplicationKind = 'dr' | 'performance';
