/**
 * The seed and the size of a campaign, which is a file named `*.campaign.test.ts`. Both are fixed in the gate. `npm run proof` runs
 * the file at full size with a new seed, and resumes it at the first top-level test that has not passed.
 */
export const IS_PROOF: boolean = process.env['HOLDFAST_TEST_PURPOSE'] === 'proof';

export const SEED: number = Number(process.env['HOLDFAST_TEST_SEED'] ?? 1);

export function sized<T>(sizes: { readonly gate: T; readonly proof: T }): T {
  return IS_PROOF ? sizes.proof : sizes.gate;
}

/** Returns every case under `npm run proof`, and the first of every `stride` cases in the gate. */
export function sampleOf<T>(cases: readonly T[], stride: number): readonly T[] {
  return IS_PROOF ? cases : cases.filter((_, at) => at % stride === 0);
}
