/** Parses the `seal` stanzas (older names `hsm` and `kms`), and combines them with the environment into the node's seals. */
import { didYouMean } from '@holdfast/api/suggest';
import { SealError } from '@holdfast/core/storage/seal/key-wrapper';
import { SEAL_TYPES, type SealType, type ServiceConfig } from '../seal/seal-types.ts';
import type { Environment } from './assemble.ts';
import { BlockReader } from './block-reader.ts';
import type { Findings, Positioned, SourcePosition } from './findings.ts';
import { SealValues } from './seal-values.ts';

export type SealStanza = {
  /** Undefined for the seal of VAULT_SEAL_TYPE. */
  readonly place: SourcePosition | undefined;
  readonly type: string;
  readonly name: string;
  readonly priority: number | undefined;
  readonly disabled: boolean;
  readonly strictRecovery?: boolean | undefined;
  readonly values: ReadonlyMap<string, Positioned<string>>;
};

type RereadableService = ServiceConfig & {
  /** Reads its files again. After `changed`, `open` uses the new content; after an error, still the earlier one. */
  reread(): 'same' | 'changed' | SealError;
};

export type SealConfig = RereadableService & {
  readonly type: string;
  readonly name: string;
  readonly priority: number;
  readonly disabled: boolean;
};

export type SealsConfig = {
  /** Auto seals only, by priority. */
  readonly seals: readonly SealConfig[];
  readonly multiseal: boolean;
  /** False if VAULT_SEAL_REWRAP_SAFETY is `disable`. */
  readonly rewrapSafety: boolean;
  /** Whether an enabled seal sets `recovery_strict`. */
  readonly strictRecovery: boolean;
};

/** Vault's limit for Seal HA. */
const ENABLED_SEALS_MAX = 3;

const KEY_REPLACED =
  'the key in its file has changed, and a restart would use the new one: restore the file, or send SIGHUP to wrap the root key with the new key';

/** Seal types of Vault and OpenBao that are not supported, to distinguish them from a typo. */
const UNSUPPORTED: readonly string[] = ['aead', 'alicloudkms', 'kmip', 'ocikms'];

/** Reads the seal stanzas of one file. */
export function readSeals(top: BlockReader): readonly SealStanza[] {
  const { file, findings } = top;
  return ['seal', 'hsm', 'kms'].flatMap((keyword) =>
    top.blocks(keyword, 1).flatMap(({ labels, body, place }) => {
      const type = (labels[0] ?? '').toLowerCase();
      const reader = new BlockReader(file, body, ` in ${keyword} "${type}"`, findings);
      const disabled = reader.bool('disabled')?.value ?? false;
      if (!isSupported(type)) {
        if (disabled) findings.warning(place, `${keyword} "${type}" has no effect: it is disabled`);
        else findings.problem(place, `${keyword} type ${whyUnsupported(type)}`);
        return [];
      }
      // Vault's default, which tells two seals of one type apart during a migration.
      const name = readName(reader) ?? (disabled ? `${type}-disabled` : type);
      const priority = reader.int('priority', 1)?.value;
      const strictRecovery = reader.bool('recovery_strict')?.value;
      const values = readValues(reader, SEAL_TYPES.get(type));
      reader.ignored('purpose', 'a seal always protects the root key');
      reader.finish();
      return [{ place, type, name, priority, disabled, strictRecovery, values }];
    }),
  );
}

/** Builds the node's seals from the stanzas of all files and the environment. Mistakes go to `findings`. */
export function sealsOf(
  written: readonly SealStanza[],
  multiseal: boolean,
  environment: Environment,
  findings: Findings,
): SealsConfig {
  const chosen = withTypeVariable(written, environment, findings);
  const stanzas = chosen.filter(({ type }) => type !== 'shamir');
  checkCombination(chosen, multiseal, findings);
  const lastPriority = Math.max(1, ...stanzas.map(({ priority }) => priority ?? 1));
  const seals = stanzas.flatMap((stanza) => {
    const { type, name, disabled } = stanza;
    const service = serviceOf(stanza, stanzas, environment, findings);
    const priority = stanza.priority ?? (disabled ? lastPriority + 1 : 1);
    return service === undefined ? [] : [{ ...service, type, name, priority, disabled }];
  });
  const safety = environment['VAULT_SEAL_REWRAP_SAFETY']?.trim().toLowerCase();
  return {
    seals: seals.sort((a, b) => a.priority - b.priority),
    multiseal,
    rewrapSafety: safety !== 'disable',
    strictRecovery: written.some(({ disabled, strictRecovery }) => strictRecovery && !disabled),
  };
}

/** The lines of the start banner. With several seals, each line names its seal. */
export function sealFacts({ seals }: SealsConfig): readonly (readonly [string, string])[] {
  return seals.flatMap(({ type, name, disabled, facts }) =>
    Object.entries({ 'Seal Type': type, ...facts }).flatMap(([label, value]) => {
      const prefix = disabled ? 'Old ' : '';
      const isOneOfSeveral = seals.filter((other) => other.disabled === disabled).length > 1;
      const line = `${prefix}${label}${isOneOfSeveral ? ` for ${name}` : ''}`;
      return value === undefined ? [] : [[line, value] as const];
    }),
  );
}

function isSupported(type: string): boolean {
  return type === 'shamir' || SEAL_TYPES.has(type);
}

function whyUnsupported(type: string): string {
  const types = [...SEAL_TYPES.keys()];
  const hint = UNSUPPORTED.includes(type) ? '' : didYouMean(type, [...types, 'shamir']);
  return hint === ''
    ? `"${type}" is not supported: use one of ${types.join(', ')}, or no seal block for Shamir`
    : `"${type}" is unknown${hint}`;
}

function readName(reader: BlockReader): string | undefined {
  const name = reader.given('name');
  if (name !== undefined && !/^[\w-]+$/.test(name.value))
    reader.findings.problem(name.place, '"name" of a seal may only have letters, digits, "-" and "_"');
  return name?.value;
}

function readValues(reader: BlockReader, type: SealType | undefined): SealStanza['values'] {
  for (const [name, why] of Object.entries(type?.ignored ?? {})) reader.ignored(name, why);
  return new Map(
    Object.keys(type?.settings ?? {}).flatMap((name) => {
      const value = reader.given(name);
      return value === undefined ? [] : [[name, value] as const];
    }),
  );
}

/** As in Vault, VAULT_SEAL_TYPE overrides the type of the enabled seal, and needs no stanza. */
function withTypeVariable(
  stanzas: readonly SealStanza[],
  environment: Environment,
  findings: Findings,
): readonly SealStanza[] {
  const type = environment['VAULT_SEAL_TYPE']?.trim().toLowerCase() ?? '';
  const enabled = stanzas.filter(({ disabled }) => !disabled);
  if (type === '' || enabled.some((stanza) => stanza.type === type)) return stanzas;
  if (!isSupported(type)) {
    findings.generalProblem(`VAULT_SEAL_TYPE ${whyUnsupported(type)}`);
    return stanzas;
  }
  if (enabled.length > 1) findings.generalProblem(`VAULT_SEAL_TYPE is "${type}", but no seal has that type`);
  for (const { place, type: replaced } of enabled) {
    if (place !== undefined)
      findings.warning(place, `seal "${replaced}" has no effect: VAULT_SEAL_TYPE is "${type}"`);
  }
  return [
    { place: undefined, type, name: type, priority: undefined, disabled: false, values: new Map() },
    ...stanzas.filter(({ disabled }) => disabled),
  ];
}

function checkCombination(stanzas: readonly SealStanza[], multiseal: boolean, findings: Findings): void {
  const auto = stanzas.filter(({ type }) => type !== 'shamir');
  const enabled = auto.filter(({ disabled }) => !disabled);
  const shamir = stanzas.find(({ type, disabled }) => type === 'shamir' && !disabled);
  if (shamir !== undefined && enabled.length > 0)
    findings.problem(shamir.place, 'seal "shamir" cannot be combined with an enabled auto seal');
  const excess = enabled[multiseal ? ENABLED_SEALS_MAX : 1];
  if (excess !== undefined) {
    findings.problem(
      excess.place,
      multiseal
        ? `at most ${ENABLED_SEALS_MAX} seals can be enabled`
        : 'several seals are enabled: set enable_multiseal = true, or disabled = "true" in the seal to migrate from',
    );
    return;
  }
  for (const [at, { name, place, priority, disabled }] of auto.entries()) {
    if (auto.slice(0, at).some((earlier) => earlier.name === name))
      findings.problem(place, `two seals are named "${name}": give each its own "name"`);
    if (enabled.length > 1 && !disabled && priority === undefined)
      findings.problem(place, `seal "${name}" needs "priority", because several seals are enabled`);
  }
}

function serviceOf(
  stanza: SealStanza,
  all: readonly SealStanza[],
  environment: Environment,
  findings: Findings,
): RereadableService | undefined {
  const { type, name, disabled, place } = stanza;
  const sealType = SEAL_TYPES.get(type);
  if (sealType === undefined) return undefined;
  const sharesVariables = all.some(
    (other) => other !== stanza && other.type === type && (disabled || !other.disabled),
  );
  const read = () => {
    const values = new SealValues(sealType.settings, {
      name,
      stanza: stanza.values,
      environment,
      sharesVariables,
    });
    return { service: sealType.read(values), problems: values.problems, files: values.filesDigest() };
  };
  let inUse = read();
  const { service, problems } = inUse;
  // A lost key must not stop an initialized node: it waits for the file, or is unsealed with recovery keys.
  const lacksFile = problems.some((problem) => problem.lacksFile);
  for (const { setting, text } of problems) {
    const at = stanza.values.get(setting)?.place ?? place;
    if (disabled && at !== undefined)
      findings.warning(at, `the disabled seal "${type}" cannot be used: ${text}`);
    else if (lacksFile) findings.unavailable(at, `seal "${type}": ${text}`);
    else findings.problem(at, `seal "${type}": ${text}`);
  }
  return {
    facts: service.facts,
    async open(log, access, env) {
      if (inUse.problems.length > 0) inUse = read();
      if (inUse.problems[0] !== undefined) throw new SealError('key-unusable', inUse.problems[0].text);
      return inUse.service.open(log, access, env);
    },
    reread() {
      const now = read();
      if (now.problems[0] !== undefined) return new SealError('key-unusable', now.problems[0].text);
      if (inUse.problems.length > 0 || now.files === inUse.files) return 'same';
      // Do not adopt a changed key: the active node would rewrap the root key with it, and the file may have been overwritten by
      // mistake.
      if (now.service.keyDigest?.() !== inUse.service.keyDigest?.())
        return new SealError('wrong-key', KEY_REPLACED);
      inUse = now;
      return 'changed';
    },
  };
}
