/** The automated rotation of a mount's own credential, which Vault stores beside it. */
import type { Json } from '../../../model/logical/request.ts';
import type { Stored } from '../../source/stored.ts';

/** Converts the stored rotation settings to request fields. */
export function rotationFields(stored: Stored): Json {
  return {
    rotation_period: stored.seconds('rotation_period'),
    rotation_schedule: stored.text('rotation_schedule'),
    rotation_window: stored.seconds('rotation_window'),
    rotation_policy: stored.text('rotation_policy'),
    disable_automated_rotation: stored.flag('disable_automated_rotation'),
  };
}
