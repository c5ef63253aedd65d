/**
 * The schema of `options:` for a service of Ceph monitors.
 *
 * @module
 */
import { type OptionsSpec, packageOptions } from "quorate";

/** The names that are valid both for a monitor and for an instance of a systemd unit. */
export const MONITOR_NAME = "^[A-Za-z0-9][A-Za-z0-9._-]*$";

export const cephMonOptions = {
  ids: {
    kind: "map",
    doc: "A map from node name to monitor name, for monitors that are not named after their node.",
    keys: MONITOR_NAME,
    example: "n1",
    values: MONITOR_NAME,
    valueExample: "a",
    default: {},
  },
  createCluster: {
    kind: "boolean",
    doc:
      "Creates a new storage cluster if no node has any trace of one. Without this option, Quorate manages only an existing cluster.",
    default: false,
  },
  port: {
    kind: "integer",
    doc: "The port of Ceph's protocol v2 on monitors that join.",
    default: 3300,
    min: 1,
    max: 65535,
    exclusive: "port",
  },
  legacyPort: {
    kind: "integer",
    doc:
      "The port of the older protocol v1 on monitors that join. They get no v1 if this is 0, or if no monitor has v1.",
    default: 6789,
    min: 0,
    max: 65535,
    exclusive: "port",
  },
  recoverUnverified: {
    kind: "boolean",
    doc: "Allows `recover` and `restore` on a Ceph release with which these commands have not been tested.",
  },
  restoreBesideOsds: {
    kind: "boolean",
    doc: "Allows `restore` although there are OSDs. Set it only if no OSD has a newer map than the snapshot.",
  },
  ...packageOptions({
    versions: "[1-9][0-9]\\.2\\.[0-9]+",
    example: "18.2.7",
    files: "/srv/ceph-18.2.7/*.deb",
    packages: "List every Ceph package that is installed on the nodes.",
    installs: "Ceph.",
  }),
} as const satisfies OptionsSpec;
