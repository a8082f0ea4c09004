import type { Exporter } from '../../contract/exporter.ts';

export const databaseExporter: Exporter = { sections: () => [] };
