/** Every type of auto seal. Its `settings.ts` is loaded at each start, and its `client.ts` only when it is configured. */
import type { Log } from '@holdfast/core/base/env';
import type { TrackerEnv } from '@holdfast/core/base/jobs';
import type { SealSetting, SealValues } from '../config/seal-values.ts';
import { AWSKMS } from './awskms/settings.ts';
import { AZUREKEYVAULT } from './azurekeyvault/settings.ts';
import { GCPCKMS } from './gcpckms/settings.ts';
import type { Access, KeyService } from './key-service.ts';
import { PKCS11 } from './pkcs11/settings.ts';
import { STATIC } from './static/settings.ts';
import { TRANSIT } from './transit/settings.ts';

/** A configured key service. Its credentials stay inside the closure `open`, so nothing that prints a configuration can show them. */
export type ServiceConfig = {
  /** For the start banner, under Vault's labels. */
  readonly facts: Readonly<Record<string, string | undefined>>;
  /** A hash of the key, to detect that it has changed. Only a seal whose key is in the configuration has it. */
  keyDigest?(): string;
  /** Creates the client. Its background jobs are listed in `env`, which only a running server passes. */
  open(log: Log, access: Access, env?: TrackerEnv): Promise<KeyService>;
};

export type SealType<Name extends string = string> = {
  readonly settings: Readonly<Record<Name, SealSetting>>;
  /** Settings without effect, and why. */
  readonly ignored?: Readonly<Record<string, string>>;
  /** The service bills each call. */
  readonly isMetered?: true;
  /** Parses the settings. The result is not used if `values` has recorded a problem. */
  read(values: SealValues<Name>): ServiceConfig;
};

export const SEAL_TYPES: ReadonlyMap<string, SealType> = new Map<string, SealType>([
  ['awskms', AWSKMS],
  ['azurekeyvault', AZUREKEYVAULT],
  ['gcpckms', GCPCKMS],
  ['pkcs11', PKCS11],
  ['static', STATIC],
  ['transit', TRANSIT],
]);
