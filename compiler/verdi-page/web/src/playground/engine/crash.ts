// Explains to the user why the module has ended.

/** The module has ended in the middle of a request. The message is for the user. */
export class Crash extends Error {}

export const OUT_OF_MEMORY =
  'The playground ran out of memory. Make the model smaller, for example with fewer nodes or lower ' +
  'bounds, or install verdic, which can use more memory than a browser tab.';

export const STACK_OVERFLOW =
  "The browser's stack is too small for this model. Split deeply nested code or long chains of calls, " +
  'or install verdic, which has a larger stack.';

const bug = (details: string) =>
  `This is a bug in Verdi, not in your model. Please report it with the model and this text: ${details}`;

/** The message for a panic in Rust. A vector of more than 2 GiB panics before it asks for memory. */
export const explainPanic = (text: string): string =>
  text.includes('capacity overflow') ? OUT_OF_MEMORY : bug(text);

/** The message for an exception from the module. Browsers tell these apart only by their texts. */
export function explainException(error: unknown): string {
  if (error instanceof Crash) return error.message;
  const text = String(error);

  // The module's own stack grows down towards address 0, so it overflows with an access out of bounds.
  if (/call stack|too much recursion|out of bounds/i.test(text)) return STACK_OVERFLOW;

  // A panic is reported before its trap. Rust traps without a panic when an allocation fails.
  return /unreachable|out of memory|allocat/i.test(text) ? OUT_OF_MEMORY : bug(text);
}
