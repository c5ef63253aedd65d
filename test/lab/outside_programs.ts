/**
 * Fetches the programs that only long tests need into the lab's cache: an S3 server, a certificate signer and a linter.
 *
 * @module
 */
import { condaForge, fetched } from "../hosts/fetch.ts";

/** Returns the path of one program of a package. */
const fromCondaForge = (name: string, program: string): Promise<string> =>
  fetched(name, "conda-forge with micromamba", `${condaForge(name)}; cp -L conda/bin/${program} out`);

export const provideWeed = (): Promise<string> => fromCondaForge("seaweedfs", "weed");
export const provideActionlint = (): Promise<string> => fromCondaForge("actionlint", "actionlint");

/** Returns a folder with `cfssl` and `cfssljson`. */
export const provideCfssl = (): Promise<string> =>
  fetched(
    "cfssl",
    "Debian",
    `apt-get download -qq golang-cfssl 2>/dev/null || { apt-get update -qq; apt-get download -qq golang-cfssl; }
    dpkg -x ./*.deb debian; mv debian/usr/bin out`,
  );
