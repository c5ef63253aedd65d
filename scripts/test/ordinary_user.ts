/**
 * An ordinary user for the local tests of the gate, which itself runs as root. The account exists only in the mount namespace of each
 * job, so this machine gets no new user.
 *
 * @module
 */
import { must, sh } from "../../test/hosts/process.ts";
import { pauseInstallations } from "../../test/hosts/setup.ts";
import { isHere, machines, npmRuntime } from "../compile/runtime.ts";

export interface OrdinaryUser {
  /** The user's home folder. It is deleted when this process exits. */
  readonly home: string;
  /** The user's own clone of the commit that is checked out. */
  readonly source: string;
  /** Starts Deno as that user. */
  readonly deno: readonly string[];
}

/** Root's Deno, its packages and the source may all be below /root, so the user gets copies. */
const PREPARE = `
  home=$1 deno=$2 npm_cache=$3
  id=60000
  while getent passwd $id >/dev/null || getent group $id >/dev/null; do id=$((id + 1)); done
  mkdir -p $home/bin $home/.cache/deno
  cp "$deno" $home/bin/deno
  cp -a "$npm_cache" $home/.cache/deno/npm
  git clone -q --no-hardlinks . $home/source
  mkdir -p $home/source/node_modules/.cache/quorate
  for runtime in node_modules/.cache/quorate/*.tgz; do
    if [ -e $runtime ]; then cp $runtime $home/source/$runtime; fi
  done
  chown -R $id:$id $home
  cp -a /etc $home/etc
  echo "quorate-test:*:$id:$id::$home:/bin/sh" >>$home/etc/passwd
  echo "quorate-test:*:$id:" >>$home/etc/group
  chmod 755 $home`;

/**
 * Mounts a copy of the whole of /etc. When another job installs a package that adds a user, /etc/passwd and /etc/group are
 * replaced, and Linux then removes a mount on either file from all namespaces.
 */
const BECOME = `
  home=$1; shift
  mount --bind $home/etc /etc
  export HOME=$home USER=quorate-test LOGNAME=quorate-test DENO_DIR=$home/.cache/deno
  export PATH=$home/bin:/usr/local/bin:/usr/bin:/bin
  exec setpriv --reuid $USER --regid $USER --clear-groups deno "$@"`;

let prepared: Promise<OrdinaryUser> | undefined;

export const ordinaryUser = (): Promise<OrdinaryUser> => prepared ??= prepare();

async function prepare(): Promise<OrdinaryUser> {
  const home = Deno.makeTempDirSync({ prefix: "quorate-user-" });
  globalThis.addEventListener("unload", () => Deno.removeSync(home, { recursive: true }));
  const { npmCache } = JSON.parse(await must([Deno.execPath(), "info", "--json"]));
  // The user cannot download the runtime, because `npx` has set npm's cache to a folder of root.
  for (const machine of machines.filter(isHere)) await npmRuntime(machine);
  using _ = await pauseInstallations();
  await sh(PREPARE, [home, Deno.execPath(), npmCache], { timeoutMs: 600_000 });
  const user = {
    home,
    source: `${home}/source`,
    deno: ["unshare", "--mount", "--propagation", "private", "sh", "-euc", BECOME, "sh", home],
  };
  // Fill the user's Deno cache, as scripts/warm.ts does for root.
  await must([...user.deno, "cache", "-q", "--no-lock", "src/main.ts"], {
    cwd: user.source,
    timeoutMs: 600_000,
  });
  return user;
}
