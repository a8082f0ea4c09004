import type { Exporter } from '../../contract/exporter.ts';

export const kubernetesExporter: Exporter = { sections: () => [] };
