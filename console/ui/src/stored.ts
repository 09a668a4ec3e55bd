import { displayForms } from './stored_gen';
import { messageTemplate, word } from './words';

// maxNesting is the limit of the same name in internal/message.
const maxNesting = 4;

// stepState matches the state in the first part of 'step "pay" canceled: …'.
const stepState = /(?<=^".*" )(?:failed|canceled|expired)$/;

// displayError returns the display text for a run's persisted error, like
// message.Display but in the user's language. Any other text is returned unchanged.
export const displayError = (stored: string): string => reword(stored, maxNesting);

function reword(text: string, depth: number): string {
  if (depth === 0) return text;
  for (const { id, stored, display } of displayForms) {
    const values = stored.exec(text)?.slice(1);
    if (!values) continue;

    const args = values.map((value) => reword(value, depth - 1));
    if (id) return fill(messageTemplate(id) ?? display, args);

    // An application's error may also start with "canceled: ", so a wrapper is
    // translated only if it contains a persisted string.
    if (args.every((arg, i) => arg === values[i])) return text;
    return fill(
      word(display),
      args.map((arg) => arg.replace(stepState, word)),
    );
  }
  return text;
}

// fill replaces {a} with the first argument, {b} with the second, and so on.
function fill(template: string, args: string[]): string {
  return template.replace(/\{([a-z])\}/gi, (_, name: string) => args[name.toLowerCase().charCodeAt(0) - 'a'.charCodeAt(0)] ?? '');
}
