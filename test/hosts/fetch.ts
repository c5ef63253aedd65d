/**
 * Fetches programs that are not installed on this machine into the lab's cache.
 *
 * @module
 */
import { cached, ONE_AT_A_TIME } from "./later.ts";
import { exists } from "./place.ts";
import { sh } from "./process.ts";

/** Returns the path in the cache. The script `fetch` runs in the empty folder `$work`, and leaves its result there as `out`. */
export async function fetched(name: string, source: string, fetch: string): Promise<string> {
  const to = cached(name);
  if (exists(to)) return to;
  console.error(`lab: fetching ${name} from ${source} into ${to}`);
  const script = `${ONE_AT_A_TIME}
    if [ -e $1 ]; then exit 0; fi
    work=$(mktemp -d); trap 'rm -rf $work' EXIT; cd $work
    ${fetch}
    mkdir -p "$(dirname $1)"; rm -rf $1.part; mv out $1.part; mv -T $1.part $1`;
  await sh(script, [to], { timeoutMs: 900_000 }).catch((error: Error) => {
    throw new Error(`Cannot fetch ${name} from ${source}\n${error.message}`);
  });
  return to;
}

/** Shell text for {@linkcode fetched} that installs a package of conda-forge into the folder `conda`. */
export const condaForge = (spec: string): string =>
  `command -v micromamba >/dev/null || { echo "${spec} needs micromamba on the PATH" >&2; exit 1; }
  micromamba create -q -y -p $work/conda -c conda-forge ${spec} >&2`;
