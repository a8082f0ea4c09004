/**
 * Asks the operator to confirm a failover or other role change by typing the cluster's name, and checks the reply against the
 * server's plan for that change.
 */
import type { Plan } from '@holdfast/api/failover';
import { pastedText } from '@holdfast/api/text';
import { clusterWithAddress } from '@holdfast/api/who-serves';
import type { BaseCall } from '../../../command.ts';
import { Failure } from '../../../failure.ts';
import { askForAnswer, askKeyShare } from '../../../input/hidden.ts';

/** Prompts for the cluster's name; '' without a reply. A piped line is not echoed, because it may be a key share. */
export async function promptForClusterName(
  { host, nonInteractive }: BaseCall,
  { cluster }: Plan,
): Promise<string> {
  const text = `Type "${cluster.cluster_name}" to continue: `;
  if (!host.stdin.isTerminal) return pastedText(await askKeyShare(host, text));
  return nonInteractive ? '' : pastedText(await askForAnswer(host, text));
}

/** Throws Failure 1 unless the operator answers with the name of the plan's cluster. */
export async function confirmByName(call: BaseCall, plan: Plan): Promise<void> {
  const { cluster_name, cluster_id } = plan.cluster;
  const answer = await promptForClusterName(call, plan);
  const advice = ` In a script, confirm with -cluster=${cluster_name || cluster_id} or -yes.`;
  if (answer === '') throw new Failure(1, `Nothing has changed.${advice}`);
  // A piped line may have been meant as a token or a key share.
  checkName(plan, answer, call.host.stdin.isTerminal ? '' : advice);
}

export function isNameOf({ cluster }: Plan, text: string): boolean {
  return [cluster.cluster_name, cluster.cluster_id].some(
    (name) => name.toLowerCase() === text.trim().toLowerCase(),
  );
}

/** Throws Failure 1 unless `meant` is the name or ID of the plan's cluster. */
export function checkName(plan: Plan, meant: string, advice = ''): void {
  // The typed text stays out of the message: it may be a key share that came too early.
  if (!isNameOf(plan, meant))
    throw new Failure(
      1,
      `This cluster is ${clusterWithAddress(plan.cluster)}, which is not the name you gave. Nothing has changed.${advice}`,
    );
}
