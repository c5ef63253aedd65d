/**
 * The option `toolsDir`, for hosts whose `etcdctl` and `etcdutl` are not on the PATH, as after a release archive was unpacked in /opt.
 *
 * @module
 */
import { type Binding, type Described, type Discovery, isPath, outputOf, quote } from "quorate";
import type { EtcdOptions } from "./options.ts";

/** A line of shell text that names the folder for `quorate_find_tool`; empty without the option. */
export const toolsPath = ({ toolsDir }: EtcdOptions): string =>
  toolsDir === undefined ? "" : `quorate_tools=${quote(toolsDir)}\n`;

/**
 * Shell text that adds the folder to the PATH, because custom commands call its tools by name. The certificate check
 * (`certs_restarted`) is spared that cost: it calls no such tool, and is a part of every run.
 */
const pathFor = (command: string): string =>
  command.includes("certs_restarted") ? "" : 'PATH="$PATH$(etcd_trusted_tools)"\n';

/** Adds support for the option `toolsDir` to the plugin's description. */
export const withToolsDir =
  <B>(describe: (to: Binding<EtcdOptions>) => Described<B>) => (to: Binding<EtcdOptions>): Described<B> => {
    const usual = describe(to);
    const { toolsDir } = to.options;
    if (toolsDir === undefined) return usual;
    const withToolPath = (names: readonly string[]) =>
      names.map((name) => name === "etcdctl" ? `${toolsDir}/${name}` : name);
    return {
      ...usual,
      programs: withToolPath(usual.programs ?? []),
      ...usual.brings && { brings: withToolPath(usual.brings) },
      prelude: (command) => toolsPath(to.options) + pathFor(command) + (usual.prelude?.(command) ?? ""),
    };
  };

/**
 * If etcdctl is not on the PATH, this probe looks for it beside the binary of each etcd process, and reports
 * that folder as `tools`. It reads the answer `processes` of the usual probe.
 *
 * Any user can name a process `etcd`. So etcdctl counts only if root owns it, or if that process is the main
 * process of a system unit.
 */
const PROBE = `command -v etcdctl || while read -r id where owner; do
\t[ "$where" = host ] || continue
\tfor binary in "$(quorate_started_as "$id")" "$(readlink -- "/proc/$id/exe")"; do
\t\t{ [ -O "\${binary%/*}/etcdctl" ] && [ -O "\${binary%/*}" ]; } || [ "$(sv_value "$owner" MainPID 2>/dev/null)" = "$id" ] || continue
\t\t[ -x "\${binary%/*}/etcdctl" ] && tell tools "$(quorate_unversioned "\${binary%/*}")" && break
\tdone
done <processes.out
`;

/** Finds the tools beside the running binary, unless `--option toolsDir=…` names their folder. */
export const findingTools = (usual: Discovery): Discovery => ({
  ...usual,
  probe: `${usual.probe}${PROBE}`,
  read(found, given, yaml) {
    // The usual discovery looks for etcdctl only on the PATH. On a host with a known tools folder, this successful
    // result replaces that of the lookup, so that etcdctl is not reported as missing.
    const etcdctl = { code: 0, out: "", err: "" };
    const hosts = found.map((host) => {
      const hasFolder = given.toolsDir !== undefined || host.asks?.tools !== undefined;
      return hasFolder ? { ...host, asks: host.asks && { ...host.asks, etcdctl } } : host;
    });
    const toolsDir = found.map((host) => outputOf(host.asks?.tools)).find(isPath);
    if (toolsDir === undefined) return usual.read(hosts, given, yaml);
    const adopted = usual.read(hosts, { toolsDir, ...given }, yaml);
    return { ...adopted, options: adopted.options.map((options) => ({ ...options, toolsDir })) };
  },
});
