/**
 * Builds services for the hosts from the jars in Maven Central, once for each machine. The registry's address
 * comes from Maven's own settings.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { cached, type Later } from "./later.ts";
import { exists } from "./place.ts";
import { must } from "./process.ts";

/** `sha256` is the hash of the output of `sha256sum *.jar` for the jars of this release. */
export function fromMaven(service: "kafka" | "zookeeper", release: string, sha256: string): Later {
  const name = `${service}-${release}`;
  return {
    name,
    folder: "",
    packages: [],
    provide: async () => {
      const to = cached(name);
      if (exists(to)) return;
      console.error(`lab: fetching ${name} with Maven into ${to}, once (a minute)`);
      const script = fileURLToPath(new URL(`${service}/install.sh`, import.meta.url));
      await must(["sh", script, to, release, sha256], { timeoutMs: 900_000 }).catch((error: Error) => {
        throw new Error(`Cannot install ${name}: fix the cause, then start again\n${error.message}`);
      });
    },
  };
}
