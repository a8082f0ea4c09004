/** What the build uses of Eleventy and of its Markdown parser, markdown-it. Neither ships these types. */

declare module '@11ty/eleventy' {
  export type Token = {
    readonly type: string;
    readonly tag: string;
    readonly info: string;
    readonly content: string;
    readonly children: readonly Token[] | null;
    attrs: [string, string][] | null;
    attrGet(name: string): string | null;
    attrSet(name: string, value: string): void;
  };

  export type Markdown = {
    set(options: { html: boolean }): void;
    readonly core: {
      readonly ruler: {
        push(name: string, rule: (state: { tokens: Token[]; env: { permalink: string } }) => void): void;
      };
    };
    readonly renderer: { readonly rules: Record<string, (tokens: readonly Token[], at: number) => string> };
  };

  export type Config = {
    setTemplateFormats(formats: readonly string[]): void;
    setUseGitIgnore(use: boolean): void;
    amendLibrary(name: 'md', amend: (markdown: Markdown) => void): void;
    addTemplate(path: string, content: string, data: Readonly<Record<string, unknown>>): void;
    addTransform(name: string, transform: (content: string, outputPath: string) => string): void;
  };

  export class Eleventy {
    constructor(input: string, output: string, options: { configPath: false; config(config: Config): void });
    disableLogger(): void;
    write(): Promise<unknown>;
  }
}

declare module '@11ty/eleventy-plugin-syntaxhighlight' {
  export function pairedShortcode(
    code: string,
    language: string,
    markedLines: string,
    options: { trim: boolean; lineSeparator: string; preAttributes: Readonly<Record<string, string>> },
  ): string;
}
