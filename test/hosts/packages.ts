/**
 * Debian packages for upgrade tests: the original packages, and repacked copies with other files. Their
 * scripts restart the service, as those of most packages do.
 *
 * @module
 */
import { sh } from "./process.ts";

const MS = { timeoutMs: 120_000 };

/** Downloads the packages in the versions that the hosts have, and returns their `sha256sum` lines. */
export const debianPackages = (folder: string, ...names: readonly string[]): Promise<string> =>
  sh(
    `folder=$1; shift; mkdir -p $folder; cd $folder
    apt-get download "$@" >&2 2>/dev/null; sha256sum "$PWD"/*.deb`,
    [folder, ...names],
    MS,
  );

/** Creates a tar file below `parent` with those of these packages and their dependencies that this machine lacks. Returns its path. */
export const archiveOfMissing = async (parent: string, names: readonly string[]): Promise<string> =>
  (await sh(
    `folder=$(mktemp -d -p "$1"); shift; cd $folder; mkdir root
    missing=$(apt-get install -s --no-install-recommends "$@" | awk '$1 == "Inst" && $3 !~ /^\\[/ { print $2 }')
    [ -z "$missing" ] || apt-get download $missing >&2
    for name in $missing; do dpkg-deb -x \${name}_*.deb root; done
    tar -C root -cf $folder.tar .; rm -r $folder; echo $folder.tar`,
    [parent, ...names],
    { timeoutMs: 300_000 },
  )).trim();

/**
 * Repacks all packages of a folder as another version, and returns their `sha256sum` lines. `edit` is shell
 * text that runs in the root of each unpacked package, and changes its files.
 */
export const repacked = (
  debian: string,
  folder: string,
  version: string,
  edit: string,
): Promise<string> =>
  sh(
    `debian=$1 folder=$2 version=$3 edit=$4
    mkdir -p $folder
    for deb in $debian/*.deb; do
      root=$folder/\${deb##*/}; root=\${root%%_*}
      dpkg-deb -R $deb $root
      (cd $root; eval "$edit")
      former=$(sed -n 's/^Version: //p' $root/DEBIAN/control)
      sed -i "s/= $former)/= $version-1)/g;s/^Version: .*/Version: $version-1/" $root/DEBIAN/control
      rm -f $root/DEBIAN/md5sums
      dpkg-deb -Zgzip -z1 -b $root \${root}_$version-1.deb >/dev/null
      rm -r $root
    done
    sha256sum $folder/*.deb`,
    [debian, folder, version, edit],
    MS,
  );
