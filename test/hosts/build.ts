/**
 * Builds the versions of etcd that Debian does not package, from their Go modules, once for each machine. The
 * modules pin all their dependencies, so a build is the same everywhere, and Go verifies each module against
 * its public checksum.
 *
 * @module
 */
import { cached, type Later, ofLaterDebian } from "./later.ts";
import { exists } from "./place.ts";
import { run, sh } from "./process.ts";

/** The Go version that etcd 3.6.17 and 3.7.4 require. */
const GO = { major: 1, minor: 26 };

/** The timeout of a build. It allows for a busy machine on which another lab is building another version. */
const BUILD_MS = 45 * 60_000;

const BUILD = `
  to=$1 version=$2 go=$3
  exec 9>/run/lock/quorate-lab-\${to##*/}; flock 9
  if [ -e $to ]; then exit 0; fi
  rm -rf $to.part; mkdir -p $to.part/source; cd $to.part/source
  modules="go.etcd.io/etcd/server/v3 go.etcd.io/etcd/etcdctl/v3 go.etcd.io/etcd/etcdutl/v3"
  {
    $go mod init etcd-build &&
    $go get $(for module in $modules; do echo $module@v$version; done) &&
    # A tenth of the CPU less: no garbage collection as long as there is room, and no debug data that -s would drop.
    GOGC=off GOMEMLIMIT=1GiB CGO_ENABLED=0 $go build -trimpath -gcflags=all=-dwarf=false -ldflags='-s -w' -o .. $modules
  } >../log 2>&1 </dev/null || { tail -n 20 ../log >&2; exit 1; }
  cd ..; rm -rf source log; mv server etcd
  mv -T $to.part $to`;

/** A layer with etcd, etcdctl and etcdutl of exactly this version, which replace the packaged binaries. */
export function builtEtcd(version: string, packages: readonly string[]): Later {
  const name = `etcd-${version}`;
  return {
    name,
    folder: "usr/bin",
    packages,
    provide: async () => {
      const to = cached(name);
      if (exists(to)) return;
      const go = await findGo();
      console.error(`lab: building etcd ${version} from its Go modules into ${to}, once (some minutes)`);
      await sh(BUILD, [to, version, go], { timeoutMs: BUILD_MS }).catch((error: Error) => {
        throw new Error(
          `Cannot build etcd ${version}: put its etcd, etcdctl and etcdutl into ${to} by hand, then start again\n` +
            error.message,
        );
      });
    },
  };
}

/**
 * Packs the binaries of this version like a release archive, and returns the archive's line of `sha256sum`.
 */
export async function etcdArchive(version: string, folder: string): Promise<string> {
  const built = builtEtcd(version, []);
  await built.provide();
  const name = `etcd-v${version}-linux`;
  const script =
    `tar -cf "$1/$3.tar.gz" -I "gzip -1" --transform "s,^[.],$3," -C "$2" . && sha256sum "$1/$3.tar.gz"`;
  return (await sh(script, [folder, cached(built.name), name], { timeoutMs: 900_000 })).trim();
}

/**
 * Returns this machine's Go if it is new enough, or else the Go of a later Debian, which is unpacked but not
 * installed.
 */
export async function findGo(): Promise<string> {
  const { stdout } = await run(["sh", "-c", "go version || true"]);
  const [, major, minor] = /^go version go(\d+)\.(\d+)/.exec(stdout) ?? [];
  if (Number(major) === GO.major && Number(minor) >= GO.minor) return "go";
  const version = `${GO.major}.${GO.minor}`;
  const later = ofLaterDebian("go", version, "usr", [`golang-${version}-go`, `golang-${version}-src`]);
  await later.provide();
  return `${cached(later.name)}/lib/go-${version}/bin/go`;
}
