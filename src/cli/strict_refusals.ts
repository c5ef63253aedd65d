/**
 * Makes the compiler reject a refusal in Quorate's own code, including the built-in plugins, if it needs an operator
 * but has no remedy or precondition, or if its advice is a plain string. Custom plugins are compiled without this file,
 * so they may use both forms.
 *
 * @module
 */
import type {} from "../model/advice/advice_text.ts";

declare module "../model/advice/advice_text.ts" {
  interface Compiled {
    readonly executable: true;
  }
}
