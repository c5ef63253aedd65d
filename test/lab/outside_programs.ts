/**
 * Fetches the programs that only long tests need into the lab's cache: an S3 server and a certificate signer.
 *
 * @module
 */
import { ONE_AT_A_TIME } from "../../lab/later.ts";
import { cached } from "../../lab/mod.ts";
import { exists } from "../../lab/place.ts";
import { sh } from "../../lab/process.ts";

/** `fetch` runs in an empty folder, and leaves its result there as `out`. */
async function provide(name: string, source: string, fetch: string): Promise<string> {
  const to = cached(name);
  if (exists(to)) return to;
  console.error(`lab: fetching ${name} from ${source} into ${to}`);
  const script = `${ONE_AT_A_TIME}
    if [ -e $1 ]; then exit 0; fi
    work=$(mktemp -d); trap 'rm -rf $work' EXIT; cd $work
    ${fetch}
    rm -rf $1.part; mv out $1.part; mv -T $1.part $1`;
  await sh(script, [to], { timeoutMs: 900_000 }).catch((error: Error) => {
    throw new Error(`Cannot fetch ${name} from ${source}\n${error.message}`);
  });
  return to;
}

/** Returns the path of SeaweedFS's `weed`. */
export const provideWeed = (): Promise<string> =>
  provide(
    "seaweedfs",
    "conda-forge with micromamba",
    "micromamba create -q -y -p $work/conda -c conda-forge seaweedfs >&2; cp -L conda/bin/weed out",
  );

/** Returns a folder with `cfssl` and `cfssljson`. */
export const provideCfssl = (): Promise<string> =>
  provide(
    "cfssl",
    "Debian",
    `apt-get download -qq golang-cfssl 2>/dev/null || { apt-get update -qq; apt-get download -qq golang-cfssl; }
    dpkg -x ./*.deb debian; mv debian/usr/bin out`,
  );
