/**
 * etcdctl as one word, for the shell functions of tasks.
 *
 * @module
 */
import { renderCommand } from "quorate";
import { etcdctl } from "../etcdctl.ts";
import type { EtcdOptions } from "../options.ts";

/**
 * The etcdctl command for one member, as text that `etcd_client` evaluates. Its callers set the timeout and
 * the output format by flags, and etcdctl rejects a flag whose variable is also set. `etcd_by_flags` makes
 * tools.sh drop those variables.
 */
export const clientText = (options: EtcdOptions, url: string): string =>
  renderCommand(etcdctl(options, [url]), () => "")
    .replace(/ etcdctl$/, " etcd_by_flags=yes etcdctl");
