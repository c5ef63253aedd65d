/**
 * The commands by purpose, as `quorate --help` lists them.
 *
 * @module
 */

export const groups: readonly (readonly [heading: string, commands: readonly string[]])[] = [
  ["SET UP", ["audit", "init", "validate", "hosts", "schedule", "edit"]],
  ["CHECK", ["status", "plan", "journal", "drill", "alert", "endpoints", "inventory", "wait"]],
  ["REPAIR AND CHANGE", ["apply", "watch", "rebuild", "failback"]],
  ["PLANNED MAINTENANCE", ["maintain", "reboot", "restart", "move-leader", "defrag", "certs", "ca"]],
  ["BACKUP AND RECOVERY", [
    "backup",
    "snapshots",
    "recover",
    "restore",
    "accept-rollback",
    "bootstrap",
    "forget",
  ]],
  ["PLAYBOOKS AND PLUGINS", ["playbook", "check", "types", "simulate"]],
  ["REFERENCE", ["explain", "man", "schema", "completion"]],
];
