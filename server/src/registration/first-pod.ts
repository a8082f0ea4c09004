/**
 * Finds out whether this pod is the first of a StatefulSet whose pods are all empty. The service of a site selects only the active
 * pod, so this one stands in for it, and the operator can initialize the cluster through the site's address.
 *
 * Invariant: each other pod has reported that it is empty. One that is missing, starting or sealed may have data.
 */
import type { Env, Signal } from '@holdfast/core/base/env';
import { FailureLog } from '@holdfast/core/base/failure-log';
import { itemsAt, textAt } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import { createScope } from '@holdfast/core/base/scope';
import type { PodConfig } from '../config/registration-stanza.ts';
import { callKubernetes, inClusterAccess, podsPath } from '../outside/kubernetes/api.ts';
import { EMPTY_LABEL } from './pod-labels.ts';

export type FirstPod = { awaitsInitialization(): boolean; stop(): Promise<void> };

const POLL_MS = 1000;
/** How long the labels of the other pods count after they were requested. */
const LABELS_MS_MAX = 5000;

/** Starts to watch the other pods. Returns undefined unless this is the first pod, and the number of pods is known. */
export function watchAsFirstPod(
  env: Pick<Env, 'clock' | 'timers' | 'log'>,
  { podName, replicas }: Pick<PodConfig, 'podName' | 'replicas'>,
  isEmpty: () => boolean,
  emptyPods: (signal: Signal) => Promise<readonly string[]>,
): FirstPod | undefined {
  if (replicas === undefined || !podName.endsWith('-0')) return undefined;
  const { clock, timers, log } = env;
  const others = Array.from({ length: replicas - 1 }, (_, at) => podName.replace(/0$/, String(at + 1)));
  const waiting = new FailureLog(clock, log);
  const scope = createScope();
  let validUntil = Number.NEGATIVE_INFINITY;
  const check = async (signal: Signal): Promise<void> => {
    const asked = clock.monotonic();
    const empty = await emptyPods(signal);
    const lacking = others.filter((name) => !empty.includes(name));
    if (lacking.length > 0) throw new Fault(`not known to be empty: ${lacking.join(', ')}`);
    validUntil = asked + LABELS_MS_MAX;
    waiting.succeeded('all pods are empty; this one can be initialized through the service');
  };
  const failed = (error: unknown): void => {
    validUntil = Number.NEGATIVE_INFINITY;
    waiting.failed('info', 'this pod is empty, and stays out of the service', error);
  };
  scope.run(async (signal) => {
    for (;;) {
      if (isEmpty()) await check(signal).catch(failed);
      await timers.sleep(POLL_MS, signal);
    }
  }, failed);
  return { awaitsInitialization: () => isEmpty() && clock.monotonic() < validUntil, stop: () => scope.end() };
}

/** Lists the pods of the namespace that are labeled as empty. Throws Fault. */
export async function listEmptyPods(
  { server, namespace }: PodConfig,
  signal: Signal,
): Promise<readonly string[]> {
  const request = { path: podsPath(namespace), query: { labelSelector: `${EMPTY_LABEL}=true` } };
  const list = await callKubernetes(await inClusterAccess(server), request, signal);
  return itemsAt(list, 'items').map((pod) => textAt(pod, 'metadata', 'name'));
}
