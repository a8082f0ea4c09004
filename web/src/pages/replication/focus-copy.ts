/**
 * A ref callback for the content that replaces a submitted form. It focuses the first copy button, because the submit button is
 * gone.
 */
export function focusCopy(element: HTMLElement | null): void {
  element?.querySelector<HTMLElement>('.copy button')?.focus();
}
