import type { Exporter } from '../../contract/exporter.ts';

export const totpExporter: Exporter = { sections: () => [] };
