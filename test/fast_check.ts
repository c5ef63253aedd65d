/** fast-check, with the seed of this run. */
import fc from "fast-check";
import { runSeed } from "./seed.ts";

fc.configureGlobal({ seed: runSeed() });

export { default } from "fast-check";
