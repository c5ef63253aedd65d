/**
 * S19: decides whether a new cluster may lack acknowledged writes, and names the other data that it drops.
 *
 * @module
 */

export { behindOf, droppedData, nodesAhead } from "../../playbook/survey/lost_writes.ts";
