/**
 * The order in which `quorate --help` and docs/commands.md list the commands.
 *
 * @module
 */
import type { CommandName } from "./texts.ts";

/** The commands that a team needs in its first month. `quorate --help` describes these, and only names the others. */
export const commonCommands: readonly CommandName[] = [
  "audit",
  "init",
  "plan",
  "apply",
  "status",
  "journal",
  "explain",
  "edit",
  "maintain",
  "backup",
  "recover",
  "restore",
];

/** All commands, by purpose. */
export const groups: readonly (readonly [heading: string, commands: readonly string[]])[] = [
  ["SET UP", ["init", "validate", "hosts", "schedule", "edit"]],
  ["INSPECT", ["audit", "status", "plan", "journal", "drill", "alert", "endpoints", "inventory", "wait"]],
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
