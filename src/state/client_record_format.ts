/**
 * The stored form of the clients in a manager's memory.
 *
 * @module
 */
import * as v from "valibot";

const texts = v.array(v.string());
const finite = v.pipe(v.number(), v.finite());
const withHosts = v.object({ hosts: texts });

const client = v.object({
  name: v.string(),
  node: v.optional(v.string()),
  unit: v.optional(v.string()),
  connectedTo: texts,
  firstSeenMs: finite,
  sinceMs: finite,
  mostListed: finite,
  list: v.object({ hosts: texts, files: v.optional(texts) }),
  running: v.optional(withHosts),
});

export const clientRecord: v.GenericSchema = v.object({
  clients: v.array(client),
  voters: v.array(withHosts),
  formerVoters: v.optional(v.array(withHosts)),
  addresses: v.record(v.string(), texts),
});
