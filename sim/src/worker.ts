/** A worker process: receives scenarios and responds with their results, until there are no more. */
import { runScenario } from './run.ts';
import type { WorkerAnswer } from './workers.ts';
import type { Scenario } from './world/scenario.ts';

process.on('message', (message) => {
  const answer = (given: WorkerAnswer) => process.send?.(given);
  runScenario(message as Scenario).then(
    (result) => answer({ kind: 'result', result }),
    (error: unknown) =>
      answer({ kind: 'failure', text: error instanceof Error ? String(error.stack) : String(error) }),
  );
});
