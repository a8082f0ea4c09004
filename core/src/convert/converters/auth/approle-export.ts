import type { Exporter } from '../../contract/exporter.ts';

export const approleExporter: Exporter = { sections: () => [] };
