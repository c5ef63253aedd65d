/**
 * Makes the compiler reject a refusal in Quorate's own code, including the built-in plugins, if it needs an operator
 * but has no remedy or precondition. Custom plugins are compiled without this file, so those of earlier releases still
 * compile.
 *
 * @module
 */
import type {} from "../model/refusal.ts";

declare module "../model/refusal.ts" {
  interface Compiled {
    readonly executable: true;
  }
}
