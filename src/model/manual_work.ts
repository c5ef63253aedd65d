/**
 * The conditions under which work by hand is as safe as Quorate's own steps. No rule checks what an operator does, so advice that
 * stops, starts or adds a member, or that takes its data away, states them. test/files/manual_work_test.ts enforces that.
 *
 * @module
 */

/** S6: ends a sentence that stops or restarts working members. `command` shows their health. */
export const oneAtATime = (command?: string): string =>
  `one member at a time, and only while ${
    command === undefined ? "all others are healthy" : `\`${command}\` shows all others as healthy`
  }`;

/** S7, S8: follows advice to change the member list. */
export const CHANGING_MEMBERS =
  "Add or remove one voter at a time, and only while the others hold the quorum. A node that joins must have no earlier data";

/** S3: follows advice to start a member whose data Quorate has not identified. */
export const ONLY_ON_OWN_DATA =
  "Start a member only on the data that it last used in this cluster: with other data it could overwrite the other members' data";

/** S15, S17: advice to take the data of these nodes away. It is renamed, and nothing starts in its place. */
export const movingDataAside = (nodes: string): string =>
  `stop the service on ${nodes}, keep it stopped, and move all its data aside`;
