/** Checks that the witness can be read. Write permission is not checked, because that would need a write. */
import type { WitnessConfig } from '../config/witness-stanza.ts';
import { isMissingTable } from '../storage/postgresql/tables.ts';
import { openWitness } from '../witness/open.ts';
import type { Check } from './check.ts';

export async function checkWitness(check: Check, config: WitnessConfig | undefined): Promise<void> {
  if (config === undefined) return check.skip('no witness is configured');
  const createsTable = config.type === 'postgresql' && config.createTables;
  const witness = await openWitness(createsTable ? { ...config, createTables: false } : config, check.log);
  check.note(`${config.type} at ${config.location}`);
  try {
    await witness.read('diagnose', new AbortController().signal);
  } catch (error) {
    if (!createsTable || !isMissingTable(error)) throw error;
    check.warn('its table is missing: the first use creates it, if the role may');
  } finally {
    witness.close();
  }
}
