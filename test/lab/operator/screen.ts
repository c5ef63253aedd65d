/** Reads a first screen as an operator does. */
import assert from "node:assert/strict";

export const SCREENS: URL = new URL("../../golden/outages/", import.meta.url);

export function assertFits(screen: string): void {
  const lines = screen.trimEnd().split("\n");
  assert.deepEqual(lines.filter((line) => line.length > 80), [], "lines of over 80 columns");
  assert.ok(lines.length <= 20, `the screen has ${lines.length} rows`);
}

function section(screen: string, label: string): readonly string[] {
  const text = new RegExp(`^${label} +(.*(?:\n {9}.*)*)`, "m").exec(screen)?.[1];
  return text?.split("\n").map((line) => line.trim()) ?? [];
}

/** The quoted text of the members, in one line. */
export const logOf = (screen: string): string =>
  section(screen, "Log").filter((line) => line.startsWith("| ")).map((line) => line.slice(2)).join(" ");

interface Next {
  /** What the operator does by hand. It may be empty. */
  readonly instruction: string;
  /** The commands within the instruction. */
  readonly mentioned: readonly string[];
  /** The commands that follow it. */
  readonly commands: readonly string[];
}

export function nextOf(screen: string): Next {
  const lines = section(screen, "Next");
  const isCommand = (line: string): boolean => line.startsWith("quorate ");
  assert.ok(lines.some(isCommand), "the screen has a next command");
  const instruction = lines.slice(0, lines.findIndex(isCommand)).join(" ");
  const mentioned = instruction.match(/(?<=`)(quorate|ssh|systemctl|journalctl) [^`]+(?=`)/g) ?? [];
  return { instruction, mentioned, commands: lines.filter(isCommand) };
}
