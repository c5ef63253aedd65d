/**
 * The files into which Quorate writes `options.env`.
 *
 * @module
 */
import { sh } from "quorate";
import type { EtcdOptions } from "../options.ts";

export function settingsInFiles({ configureMembers, manifest, env, envFile }: EtcdOptions) {
  // `init` copies ETCD_AUTH_TOKEN, which holds only the kind of the tokens. An adoption must change no file for it.
  const { ETCD_AUTH_TOKEN: _, ...settings } = env;
  const isManaged = configureMembers && manifest === undefined;
  return isManaged ? { settings, files: sh`${envFile} "$(etcd_config_file_of "$pid")"` } : undefined;
}
