/**
 * The Debian package: the executable, its man page, its completions and the docs.
 *
 * @module
 */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { must } from "./process.ts";
import type { Machine } from "./runtime.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const MAN = "usr/share/man/man1/quorate.1";
const DOCS = ["README.md", "ARCHITECTURE.md", "CHANGELOG.md", "SECURITY.md", "docs", "examples"];
const REMOVE = `#!/bin/sh
set -e
if [ "$1" = remove ]; then
  quorate schedule remove --quiet || true
  rm -rf /var/cache/quorate
fi
`;

/** Writes `quorate_VERSION_ARCH.deb` into a folder, and returns its path. */
export async function debianPackage(
  executable: string,
  machine: Machine,
  version: string,
  folder: string,
): Promise<string> {
  const architecture = machine.name === "x86_64" ? "amd64" : machine.name;
  const path = `${folder}/quorate_${version}_${architecture}.deb`;
  const tree = await Deno.makeTempDir({ prefix: "quorate-deb-" });
  const put = async (name: string, text: string, mode = 0o644): Promise<void> => {
    await Deno.mkdir(dirname(`${tree}/${name}`), { recursive: true });
    await Deno.writeTextFile(`${tree}/${name}`, text, { mode });
  };
  // Run Quorate from source, because the executable may be for another architecture.
  const said = (...args: readonly string[]): Promise<string> =>
    must([Deno.execPath(), "run", "-q", "-A", "-c", `${root}deno.json`, `${root}src/main.ts`, ...args]);
  try {
    await Deno.chmod(tree, 0o755);
    await put(MAN, await said("man"));
    await must(["gzip", "-9n", `${tree}/${MAN}`]);
    await put("usr/share/bash-completion/completions/quorate", await said("completion", "bash"));
    await put("usr/share/zsh/vendor-completions/_quorate", await said("completion", "zsh"));
    await put("usr/share/fish/vendor_completions.d/quorate.fish", await said("completion", "fish"));
    await put("usr/share/doc/quorate/copyright", await Deno.readTextFile(`${root}LICENSE`));
    // Keep the layout of the repository, so that the links between the pages work.
    await must(["cp", "-R", ...DOCS.map((name) => `${root}${name}`), `${tree}/usr/share/doc/quorate`]);
    await must(["chmod", "-R", "u=rwX,go=rX", `${tree}/usr/share/doc/quorate`]);
    await put("DEBIAN/prerm", REMOVE, 0o755);
    await put("DEBIAN/control", control(version, architecture));
    await Deno.mkdir(`${tree}/usr/bin`);
    await Deno.copyFile(executable, `${tree}/usr/bin/quorate`);
    await Deno.chmod(`${tree}/usr/bin/quorate`, 0o755);
    // The package is not compressed, because the runtime in the executable already is.
    const dated = `SOURCE_DATE_EPOCH=${await committed()}`;
    await must(["env", dated, "dpkg-deb", "--root-owner-group", "-Znone", "--build", tree, path]);
    return path;
  } finally {
    await Deno.remove(tree, { recursive: true });
  }
}

/** One date for all files, so that the same source gives the same package. */
const committed = (): Promise<string> =>
  must(["git", "-C", root, "log", "-1", "--format=%ct"]).then((text) => text.trim(), () => "0");

/** For dpkg, `0.3.0~dev` is older than `0.3.0`, but `0.3.0-dev` would be newer. */
const control = (version: string, architecture: string): string =>
  `Package: quorate
Version: ${version.replace("-dev", "~dev")}
Architecture: ${architecture}
Maintainer: Quorate maintainers <maintainers@localhost>
Section: admin
Priority: optional
Depends: libc6, coreutils, findutils, gzip, tar
Recommends: openssh-client
Description: keeps the quorums of etcd, ZooKeeper, Ceph and Kafka
 Quorate compares your list of members with what the cluster reports, and makes
 one safe change at a time over SSH.
`;
