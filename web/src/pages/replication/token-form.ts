/** How the forms for an activation token lay out their fields. */
import type { FieldLayout } from '../../forms/form-fields.tsx';

export const TOKEN_FIELDS = {
  required: ['id'],
  more: ['secondary_public_key'],
  help: { id: 'A name for the other cluster, such as its location. It appears in the public status.' },
} as const satisfies FieldLayout;
