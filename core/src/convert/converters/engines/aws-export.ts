import type { Exporter } from '../../contract/exporter.ts';

export const awsEngineExporter: Exporter = { sections: () => [] };
