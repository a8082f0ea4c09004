import type { Exporter } from '../../contract/exporter.ts';

export const certExporter: Exporter = { sections: () => [] };
