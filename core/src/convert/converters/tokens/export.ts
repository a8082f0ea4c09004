import type { Exporter } from '../../contract/exporter.ts';

export const tokenExporter: Exporter = { sections: () => [] };
