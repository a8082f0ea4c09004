import type { Exporter } from '../../contract/exporter.ts';

export const ldapAuthExporter: Exporter = { sections: () => [] };
