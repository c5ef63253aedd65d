/**
 * What an observation becomes when an effect has happened. The safety rules ask it before a step runs, and a plan
 * follows it to show the changes that will come later. Pure; a simulator's transitions answer to the same words.
 *
 * @module
 */

export { during, expect, expectFormed, isFuture, project, recount } from "../playbook/projection.ts";
