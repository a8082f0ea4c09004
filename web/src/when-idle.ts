const WITHOUT_IDLE_CALLBACK_MS = 50;

/** Runs `work` when the browser has nothing else to do. Safari has no `requestIdleCallback`. */
export function whenIdle(work: () => void): void {
  if (typeof requestIdleCallback === 'function') requestIdleCallback(work);
  else setTimeout(work, WITHOUT_IDLE_CALLBACK_MS);
}
