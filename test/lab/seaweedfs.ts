/**
 * Fetches SeaweedFS, the S3 server of the long tests, from conda-forge into the lab's cache.
 *
 * @module
 */
import { ONE_AT_A_TIME } from "../../lab/later.ts";
import { cached } from "../../lab/mod.ts";
import { exists } from "../../lab/place.ts";
import { sh } from "../../lab/process.ts";

const FETCH = `${ONE_AT_A_TIME}
  if [ -e $1 ]; then exit 0; fi
  work=$(mktemp -d); trap 'rm -rf $work' EXIT
  micromamba create -q -y -p $work/conda -c conda-forge seaweedfs >&2
  cp -L $work/conda/bin/weed $1.part; mv $1.part $1`;

/** Returns the path of the `weed` program. */
export async function provideWeed(): Promise<string> {
  const to = cached("seaweedfs");
  if (exists(to)) return to;
  console.error(`lab: fetching SeaweedFS from conda-forge into ${to}`);
  await sh(FETCH, [to], { timeoutMs: 900_000 }).catch((error: Error) => {
    throw new Error(`Cannot fetch SeaweedFS; this needs micromamba on the PATH\n${error.message}`);
  });
  return to;
}
