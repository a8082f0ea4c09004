import type { Exporter } from '../../contract/exporter.ts';

export const ldapEngineExporter: Exporter = { sections: () => [] };
