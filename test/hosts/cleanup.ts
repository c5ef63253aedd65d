/**
 * Records which process owns a lab, and removes every trace of a lab. Every exit path uses the same few
 * commands, as does the cleanup of a lab whose owner was killed. The code is synchronous, because an `unload`
 * listener cannot wait.
 *
 * @module
 */
import { CLIENTS, exists, MGMT, type Place, placeOf, RUN } from "./place.ts";
import { until } from "./process.ts";

/**
 * The cleanup script. An interrupted owner may still be running it too, so it ignores anything that is
 * already gone.
 */
const CLEAN = `
  cgroup=$1 root=$2 mgmt=$3 prefix=$4 clients=$5
  for side in $mgmt $clients; do
    if [ -e /run/netns/$side ]; then ip netns pids $side | xargs -r kill -9 || true; fi
  done
  if [ -d $cgroup ]; then
    echo 1 >$cgroup/cgroup.kill || [ ! -d $cgroup ]
    for try in $(seq 6000); do
      if [ ! -d $cgroup ] || grep -q 'populated 0' $cgroup/cgroup.events; then break; fi
      sleep 0.01
    done
    for try in $(seq 500); do
      if [ ! -d $cgroup ] || find $cgroup -depth -type d -exec rmdir {} + 2>/dev/null; then break; fi
      sleep 0.02
    done
    rmdir --ignore-fail-on-non-empty $(dirname $cgroup) || true
  fi
  for netns in $(ip netns list | cut -d' ' -f1); do
    case $netns in "$prefix"*) ip netns delete $netns || [ ! -e /run/netns/$netns ] ;; esac
  done
  rm -rf /etc/netns/$mgmt /etc/netns/$clients
  rmdir --ignore-fail-on-non-empty /etc/netns 2>/dev/null || true
  # Emptied first: a host of another lab may hold a copy of these mounts, and their memory with it.
  for mount in $(awk -v root=$root '$5 == root || index($5, root "/") == 1 { print $5 }' /proc/self/mountinfo | tac); do
    rm -rf $mount/* 2>/dev/null || true
    umount -l $mount || if mountpoint -q $mount; then exit 1; fi
  done
  rm -rf $root
  [ ! -d $cgroup ]`;

/**
 * Kills every process of the lab, and removes its cgroups, namespaces and mounts. Throws if anything remains.
 */
export function cleanUp(place: Place): void {
  const args = [place.cgroup, place.root, place.netns(MGMT), place.netns(""), place.netns(CLIENTS)];
  const { success, stderr } = new Deno.Command("bash", {
    args: ["-euo", "pipefail", "-c", CLEAN, "lab", ...args],
    stdin: "null",
  }).outputSync();
  if (success) return;
  throw new Error(`Lab "${place.name}" did not go: ${new TextDecoder().decode(stderr)}; see ${place.cgroup}`);
}

/** A lock on the lab's name. It lasts until it is released, or until this process exits. */
export interface Claim {
  release(): void;
}

/**
 * Locks the lab's name. Returns undefined if another process, or another part of this process, holds the
 * lock. An owner writes its pid into the lock file.
 */
export function claim(place: Place, as: "owner" | "cleaner"): Claim | undefined {
  Deno.mkdirSync(RUN, { recursive: true });
  for (;;) {
    const file = Deno.openSync(place.lock, { create: true, write: true });
    if (!file.tryLockSync(true)) {
      file.close();
      return undefined;
    }
    // The former holder may have deleted the file between our open and our lock. The lock counts only if the
    // path still names the same file.
    if (exists(place.lock) && Deno.statSync(place.lock).ino === file.statSync().ino) {
      file.truncateSync();
      if (as === "owner") file.writeSync(new TextEncoder().encode(`${Deno.pid}`));
      return {
        release: () => {
          Deno.removeSync(place.lock);
          file.close();
        },
      };
    }
    file.close();
  }
}

/**
 * Claims the lab's name as its owner, after waiting for any cleanup in progress. Returns undefined if the
 * name has a running owner, and throws if it belongs to a kept lab.
 */
export async function own(place: Place): Promise<Claim | undefined> {
  let held: Claim | undefined;
  await until(`lab "${place.name}" is cleaned up`, () => {
    held = claim(place, "owner");
    return held !== undefined || hasOwner(place);
  });
  if (held === undefined || !exists(place.kept)) return held;
  held.release();
  throw new Error(
    `Lab "${place.name}" is kept up: take it down with \`deno task lab down --name ${place.name}\``,
  );
}

function hasOwner({ lock }: Place): boolean {
  try {
    return Deno.readTextFileSync(lock) !== "";
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return false;
    throw error;
  }
}

/** The names of all labs that have left any trace on this machine. */
export function labNames(): string[] {
  if (!exists(RUN)) return [];
  const names = [...Deno.readDirSync(RUN)].map((entry) => entry.name.replace(/\.lock$/, ""));
  return [...new Set(names)].sort();
}

/** Removes every lab whose owner has died, except labs that were started with `keep`. */
export function sweep(): void {
  for (const place of labNames().map(placeOf)) {
    if (exists(place.kept)) continue;
    const held = claim(place, "cleaner");
    if (!held) continue;
    try {
      if (!exists(place.kept)) cleanUp(place);
    } finally {
      held.release();
    }
  }
}

/**
 * Calls `clean` whenever this process exits, except on SIGKILL. The listeners are never removed: Ctrl-C also
 * kills the child processes, and even if their labs are cleaned up first, the signal must still find its
 * listener.
 */
export function onExit(clean: () => void): void {
  for (const event of ["unload", "error", "unhandledrejection"]) globalThis.addEventListener(event, clean);
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    const end = () => {
      clean();
      Deno.removeSignalListener(signal, end);
      Deno.kill(Deno.pid, signal); // re-raise the signal for its default action
    };
    Deno.addSignalListener(signal, end);
  }
}
