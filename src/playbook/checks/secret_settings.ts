/**
 * Keeps secrets out of the config that `quorate init --from` writes.
 *
 * @module
 */
export { mayBeSecret } from "../../model/text/secret.ts";
