import { Segments } from '../components/segments.tsx';
import { chooseTheme, type Theme, themeStore } from '../session/theme.ts';
import { useStore } from '../session/use-store.ts';

const LABELS = { system: 'System', light: 'Light', dark: 'Dark' } as const satisfies Record<Theme, string>;
const THEMES = { System: 'system', Light: 'light', Dark: 'dark' } as const;

export function ThemeSwitch() {
  return (
    <fieldset className="theme">
      <legend>Theme</legend>
      <Segments
        value={LABELS[useStore(themeStore)]}
        options={Object.values(LABELS)}
        onChange={(label) => chooseTheme(THEMES[label])}
      />
    </fieldset>
  );
}
