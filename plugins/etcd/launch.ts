/**
 * How Quorate recognizes etcd in units and processes.
 *
 * @module
 */
import type { Launch } from "quorate";
import directories from "./launch.sh" with { type: "text" };

export const launch: Launch = {
  command: "^([^ ]*/)?etcd([-_.]?v?[0-9][^ /]*)?( -| $)",
  directories,
};
