/** Service registration of a running server. Loaded only when it is configured. */
import type { Env } from '@holdfast/core/base/env';
import type { Core } from '@holdfast/core/requests/kernel/core';
import { nodeStatusOf } from '@holdfast/core/requests/system/node-status';
import type { RegistrationConfig } from '../config/registration-stanza.ts';
import { consulService } from './consul.ts';
import { listEmptyPods, watchAsFirstPod } from './first-pod.ts';
import { podLabels } from './pod-labels.ts';
import { Registrar } from './registrar.ts';
import { NOT_SERVING, type ServiceState } from './registry.ts';

export type Registration = {
  reload(next: RegistrationConfig): void;
  /** Whether this is the first pod of a site whose pods are all empty. */
  awaitsInitialization(): boolean;
  stop(): Promise<void>;
};

/**
 * Starts the registration. Call it before the storage is opened, while `core` still returns nothing: after a crash the registry
 * may show this node as active.
 */
export function startRegistration(
  config: RegistrationConfig,
  env: Env,
  version: string,
  core: () => Core | undefined,
): Registration {
  const registryOf = (given: RegistrationConfig) =>
    given.type === 'consul' ? consulService(given) : podLabels(given, version);
  const registrarEnv = { ...env, log: env.log.named('service_registration') };
  const isEmpty = () => stateOf(core()).empty === true;
  const first =
    config.type === 'kubernetes'
      ? watchAsFirstPod(registrarEnv, config, isEmpty, (signal) => listEmptyPods(config, signal))
      : undefined;
  const awaitsInitialization = () => first?.awaitsInitialization() === true;
  const registrar = new Registrar(registrarEnv, registryOf(config), () => ({
    ...stateOf(core()),
    ...(awaitsInitialization() && { active: true }),
  }));
  return {
    reload: (next) => registrar.replace(registryOf(next)),
    awaitsInitialization,
    async stop() {
      await Promise.all([first?.stop(), registrar.stop()]);
    },
  };
}

function stateOf(core: Core | undefined): ServiceState {
  if (core === undefined) return NOT_SERVING;
  const { initialized, sealed, standby, performanceStandby } = nodeStatusOf(core);
  return { initialized, sealed, active: !sealed && !standby, performanceStandby, empty: !initialized };
}
