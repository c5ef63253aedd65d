/**
 * etcdctl as one word, for the shell functions of tasks.
 *
 * @module
 */
import { renderCommand } from "quorate";
import { etcdctl } from "../etcdctl.ts";
import type { EtcdOptions } from "../options.ts";

/** These functions set the timeout and the output format by flags, and etcdctl refuses a flag beside its variable. */
export const clientText = (options: EtcdOptions, url: string): string =>
  renderCommand(etcdctl(options, [url]), () => "")
    .replace(/ etcdctl$/, " etcd_by_flags=yes etcdctl");
