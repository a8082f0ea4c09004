/** The texts of the four guided DR operations. `here` names this cluster, and `there` the other one. Pure. */
import type { Workflow } from '@holdfast/api/failover';

export type WorkflowTexts = {
  readonly title: string;
  readonly lead: string;
  /** The title of the first step, which shows the state of the clusters. */
  readonly question: string;
  /** The label of the button that starts the operation. */
  readonly order: string;
};

export function workflowTexts(
  workflow: Workflow,
  here: string,
  there: string,
  isWarmStandby = false,
): WorkflowTexts {
  switch (workflow) {
    case 'failover':
      return {
        title: `Fail over to ${here}`,
        lead: `Use this when ${there} is lost. ${here} then becomes the primary with the data that it has, and clients keep their tokens.`,
        question: `Is ${there} really down?`,
        order: `Promote ${here}`,
      };
    case 'switchover':
      return {
        title: `Switch over to ${here}`,
        lead: isWarmStandby
          ? `The planned cut-over. Stop the writes of the clients first. ${here} takes a last snapshot, waits until you have sealed or stopped ${there}, and becomes the primary. There is no failback.`
          : `The clusters swap roles: ${there} replicates every write, then becomes a DR secondary of ${here}.`,
        question: 'Are both clusters up?',
        order: `Make ${here} the primary`,
      };
    case 'failback':
      return {
        title: `Fail back to ${here}`,
        lead: `${here} catches up with ${there} and becomes the primary again. ${there} then becomes its DR secondary.`,
        question: 'Which cluster is the primary now?',
        order: `Make ${here} the primary`,
      };
    case 'follow':
      return {
        title: `Rejoin ${there}`,
        lead: `${here} becomes a DR secondary of ${there}. It fetches only the differences, and ${there} keeps serving clients.`,
        question: 'Which cluster is the primary now?',
        order: `Rejoin ${here} to ${there}`,
      };
  }
}
