/** `hunt-main.ts PROFILE SETUP FROM TO`: prints the first of these seeds that fails, as JSON. It runs with a mutant: see kill.ts. */
import { SETUPS } from '../world/scenario.ts';
import type { Kill } from './kill.ts';
import { HISTORIES } from './mutant.ts';

const [profile, setupName, ...range] = process.argv.slice(2);
const [from = 1, to = from] = range.map(Number);

async function amongWorlds(): Promise<Kill | undefined> {
  const { scenarioOf } = await import('../profiles.ts');
  const { runScenario } = await import('../run.ts');
  const setup = SETUPS.find((name) => name === setupName);
  for (let seed = from; seed <= to; seed++) {
    const [first] = (await runScenario(scenarioOf(seed, profile, setup))).violations;
    if (first !== undefined) return { seed, invariant: first.invariant };
  }
  return undefined;
}

async function amongHistories(): Promise<Kill | undefined> {
  const { resultsOf } = await import('../histories/campaign.ts');
  for await (const { history, violation } of resultsOf(from, to))
    if (violation !== undefined) return { seed: history.seed, invariant: violation.check };
  return undefined;
}

console.log(JSON.stringify({ kill: await (profile === HISTORIES ? amongHistories() : amongWorlds()) }));
