/** An `Outside` in which no server responds. */
import type { Outside } from '../outside.ts';

export const unreachableOutside: Outside = {
  podFiles: async () => ({ caPem: undefined, token: undefined }),
  http: ({ url }) => Promise.reject(new Error(`${new URL(url).host} is not responding`)),
};
