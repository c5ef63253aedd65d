/**
 * The programs that local tests need, beyond those that each Debian has.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { userInfo } from "node:os";
import { provide } from "../../test/hosts/setup.ts";
import type { Job } from "./jobs.ts";

interface Program {
  readonly name: string;
  readonly debianPackage: string;
  /** The name prefixes of the test files and checks that need the program. */
  readonly users: readonly string[];
}

const local = (...paths: readonly string[]): readonly string[] => paths.map((path) => `test/local/${path}`);

export const programs: readonly Program[] = [
  { name: "dash", debianPackage: "dash", users: ["test/local/", "test/relay/", "test/property/"] },
  { name: "shellcheck", debianPackage: "shellcheck", users: ["shellcheck"] },
  { name: "pyflakes3", debianPackage: "pyflakes3", users: ["pyflakes"] },
  { name: "/usr/sbin/sshd", debianPackage: "openssh-server", users: ["test/sshd/"] },
  { name: "/usr/bin/python3", debianPackage: "python3", users: ["test/relay/"] },
  { name: "ssh", debianPackage: "openssh-client", users: ["test/sshd/", "test/local/ssh/"] },
  {
    name: "openssl",
    debianPackage: "openssl",
    users: [
      "test/relay/",
      ...local("etcd/gateway", "etcd/preflight", "etcd/readiness", "features/certs/", "node/tls_chain"),
      ...local("etcd/peer_trust", "zookeeper/documented_commands", "zookeeper/steps"),
    ],
  },
  { name: "systemd-analyze", debianPackage: "systemd", users: local("features/schedule/files") },
  { name: "zsh", debianPackage: "zsh", users: local("cli/completion_shells") },
  { name: "fish", debianPackage: "fish", users: local("cli/completion_shells") },
  {
    name: "git",
    debianPackage: "git",
    users: ["test/local/scripts/gate", "test/local/scripts/record", "test/exe/compile"],
  },
  { name: "npm", debianPackage: "npm", users: ["test/exe/start", "test/exe/compile", "test/exe/bare_host"] },
  { name: "dpkg-deb", debianPackage: "dpkg", users: ["test/exe/compile"] },
];

function isInstalled({ name }: Program): boolean {
  if (name.startsWith("/")) return existsSync(name);
  return (Deno.env.get("PATH") ?? "").split(":").some((folder) => existsSync(`${folder}/${name}`));
}

/** The tests of SSH log in as the current user. In a container, that user may have no account. */
function canLogIn(): boolean {
  try {
    return !/\/(nologin|false)$/.test(userInfo().shell ?? "");
  } catch {
    return false;
  }
}

const missingFor = (part: string): readonly Program[] =>
  programs.filter((program) => program.users.some((user) => part.startsWith(user)) && !isInstalled(program));

const partsOf = ({ files, group }: Job): readonly string[] => files.length > 0 ? files : [group];

/** Installs what these jobs lack, and says so. Throws if that fails. */
export async function installPrograms(jobs: readonly Job[]): Promise<void> {
  const missing = jobs.flatMap(partsOf).flatMap(missingFor);
  if (missing.length === 0) return;
  await provide(Object.fromEntries(missing.map((one) => [one.debianPackage, `local tests run ${one.name}`])));
}

/**
 * Returns the part of a job that can run on this machine, and what each remaining test file or check lacks.
 */
export function runnablePart(
  job: Job,
): { readonly part: Job | undefined; readonly needs: readonly string[] } {
  const needOf = (part: string): string | undefined => {
    if (job.level === "local" && Deno.build.os !== "linux") return "Linux";
    if (part.startsWith("test/sshd/") && !canLogIn()) return "a user with a login shell";
    const [missing] = missingFor(part);
    return missing && `the package ${missing.debianPackage}`;
  };
  const needs = partsOf(job).flatMap((part) => needOf(part) ?? []);
  if (needs.length === partsOf(job).length) return { part: undefined, needs };
  return { part: { ...job, files: job.files.filter((file) => needOf(file) === undefined) }, needs };
}
