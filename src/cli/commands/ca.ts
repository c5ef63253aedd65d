/**
 * `quorate ca init` creates a certificate authority on the management node.
 *
 * @module
 */
import { resolve } from "node:path";
import { CertificateError } from "../../features/certs/error.ts";
import { mustBeNew, writeNew } from "../../features/certs/new_files.ts";
import { millis } from "../../model/text/duration.ts";
import { type Cli, EXIT, Exit, type GlobalFlags, say, UsageError } from "../cli.ts";
import { command } from "../command.ts";
import { anyText } from "../flags.ts";

type CaFlags = GlobalFlags & { readonly name?: string; readonly lifetime?: string };

const DAY_MS = 86_400_000;

export default command("ca", ca, {
  flags: {
    name: {
      ...anyText,
      placeholder: "NAME",
      brief: "The CA's common name [default: 'Quorate CA' followed by a random id]",
    },
    lifetime: { ...anyText, placeholder: "DURATION", brief: "How long the CA is valid [default: 3650d]" },
  },
  positional: {
    kind: "tuple",
    parameters: [
      { parse: String, placeholder: "init", brief: "Create a CA", proposeCompletions: () => ["init"] },
      { parse: String, placeholder: "DIR", brief: "The folder for ca.crt and ca.key" },
    ],
  },
});

async function ca(cli: Cli, flags: CaFlags, action: string, folder: string): Promise<number> {
  // The default name has a random part, because two CAs with the same name confuse verifiers during a rotation.
  const { name = `Quorate CA ${crypto.randomUUID().slice(0, 8)}`, lifetime = "3650d" } = flags;
  const lifetimeMs = millis(lifetime) ?? 0;
  if (action !== "init" || folder === "") {
    throw new UsageError("the correct usage is `quorate ca init DIR`");
  }
  if (lifetimeMs < 1000 || lifetimeMs > 36_500 * DAY_MS) {
    throw new UsageError("--lifetime must be a duration such as 3650d, at most 36500d");
  }
  if (name === "" || name.length > 64) throw new UsageError("--name must have 1 to 64 characters");
  const dir = resolve(cli.cwd, folder);
  try {
    mustBeNew(dir, ["ca.crt", "ca.key", "ca.pem", "ca-key.pem"]);
    const { createCa } = await import("../../features/certs/local_ca.ts");
    const { cert, key } = await createCa(name, lifetimeMs, Date.now());
    writeNew(dir, { "ca.key": key, "ca.crt": cert });
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    throw new Exit(EXIT.failed, `${error.message}; ${error.unblock}`);
  }
  if (!flags.quiet) {
    say(cli, flags, [
      [`quorate: created ca.crt and ca.key in ${dir}. Back up the key, and keep it out of version control.`],
      [`To use this CA, write under options.tls: issue: { ca: ${dir} }`],
    ]);
  }
  return EXIT.ok;
}
