/**
 * Versions of the services that Debian 12 does not have. They are kept in the lab's cache, and laid over the files of a
 * host.
 *
 * @module
 */
import { CACHE, exists, type Place } from "./place.ts";
import { sh } from "./process.ts";

/** Shell code that takes a lock, because two labs may be started at once. */
export const ONE_AT_A_TIME = "exec 9>/run/lock/quorate-lab-setup; flock 9";

/** A layer of files that replace this machine's own packages on a host. */
export interface Later {
  /** The name of its folder in the cache, and of its layer. */
  readonly name: string;
  /** The folder on the host that the files go into, relative to `/`. It is empty for `/` itself. */
  readonly folder: string;
  /** The Debian packages whose files in that folder are hidden. */
  readonly packages: readonly string[];
  /** A bash script that completes the layer with what depends on this machine's files. It runs in the layer's root. */
  readonly finish?: string;
  /**
   * Fetches the files into the cache, unless they are already there. On a failure, throws an error that says
   * what to do.
   */
  readonly provide: () => Promise<void>;
}

export const cached = (name: string): string => `${CACHE}/${name}`;

const SUITES = ["trixie", "testing", "unstable"];

/**
 * A layer with the newest packages of a later Debian whose version begins with `version`. The machine's own
 * apt lists and sources are not changed.
 */
export function ofLaterDebian(
  service: string,
  version: string,
  folder: string,
  packages: readonly string[],
): Later {
  const name = `${service}-${version}`;
  return {
    name,
    folder,
    packages,
    provide: async () => {
      const to = cached(name);
      if (exists(to)) return;
      console.error(`lab: fetching ${service} ${version} from a later Debian into ${to}`);
      await sh(UNPACK, [to, version, folder, SUITES.join(" "), ...packages], { timeoutMs: 600_000 }).catch(
        (error: Error) => {
          throw new Error(
            `Cannot fetch ${service} ${version}: put what ${
              packages.join(" and ")
            } of that version have in ` +
              `/${folder} into ${to} by hand, then start again\n${error.message}`,
          );
        },
      );
    },
  };
}

/** Shell text that sets `$apt` to the options with which apt reads `$suites`. Their lists are stored in `$work`. */
export const APT_OF_SUITES = `
  mkdir -p $work/lists/partial
  for suite in $suites; do
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian $suite main"
  done >$work/sources.list
  apt="-o Dir::Etc::sourcelist=$work/sources.list -o Dir::Etc::sourceparts=- -o Dir::State::lists=$work/lists
    -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o APT::Sandbox::User=root"
  apt-get $apt -qq update`;

const UNPACK = `${ONE_AT_A_TIME}
  to=$1 wanted=$2 folder=$3 suites=$4; shift 4
  if [ -e $to ]; then exit 0; fi
  work=$(mktemp -d); trap 'rm -rf $work' EXIT
  ${APT_OF_SUITES}
  mkdir $work/debs $work/tree
  for package; do
    version=$(apt-cache $apt madison $package | awk -v v=$wanted. 'index($3, v) == 1 { print $3 }' | sort -V | tail -n 1)
    (cd $work/debs && apt-get $apt -qq download $package=$version)
  done
  for deb in $work/debs/*.deb; do dpkg -x $deb $work/tree; done
  mkdir -p "$(dirname $to)"; rm -rf $to.part; mv $work/tree/$folder $to.part; mv -T $to.part $to`;

/**
 * Builds the layer, which lies above the other layers. It hides the files that only this machine's version of
 * the packages has.
 */
export async function buildLater(
  place: Place,
  { name, folder, packages, finish = ":" }: Later,
): Promise<void> {
  const layer = laterLayer(place, name);
  if (exists(layer)) return;
  const script = `
    layer=$1 from=$2 folder=$3; shift 3
    mkdir -p $layer.part/\${folder%/*}; cp -aT $from $layer.part/$folder
    [ $# = 0 ] || dpkg -L "$@" | grep "^/$folder/" | while read -r file; do
      if [ ! -d $file ] && [ ! -e $layer.part$file ] && [ ! -L $layer.part$file ]; then mknod $layer.part$file c 0 0; fi
    done
    (cd $layer.part; ${finish})
    mv $layer.part $layer`;
  await sh(script, [layer, cached(name), folder, ...packages]);
}

export const laterLayer = (place: Place, name: string): string => `${place.root}/${name}`;
