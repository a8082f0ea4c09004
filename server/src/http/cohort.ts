/**
 * Starts the requests of one event loop iteration together, as a batch that is called a cohort. They then pass each `await` one
 * after the other, so the processor runs each piece of code many times in a row. The code of a whole request is larger than its
 * caches.
 *
 * No request waits for a later one: a cohort starts as soon as the event loop has read the sockets that were ready.
 */

/** The size limit of a cohort. The data of more requests would push the code out of the caches again. */
export const COHORT_REQUESTS_MAX = 64;

/**
 * The cohort size for writes on a request worker. It prepares one such cohort while the writer commits another, instead of
 * waiting with all of them.
 */
export const COHORT_WORKER_WRITES_MAX = 16;

/**
 * Returns the function that a request calls to join the next cohort. A cohort that has `max` requests is full, and a new one is
 * begun. The function's promise resolves when the cohort starts.
 */
export function createCohorts(): (max?: number) => Promise<void> {
  let start: Promise<void> | undefined;
  let size = 0;
  return (max = COHORT_REQUESTS_MAX) => {
    if (start === undefined || size >= max) {
      size = 0;
      start = new Promise((resolve) => {
        setImmediate(() => {
          start = undefined;
          resolve();
        });
      });
    }
    size += 1;
    return start;
  };
}
