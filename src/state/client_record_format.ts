/**
 * Validates the clients in a manager's memory. Like memory_format.ts, it uses no schema library.
 *
 * @module
 */

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === "object" ? { ...value } : {};
const isListOf = (value: unknown, test: (item: unknown) => boolean): boolean =>
  Array.isArray(value) && value.every(test);
const isTexts = (value: unknown): boolean => isListOf(value, (item) => typeof item === "string");

/** Whether a value is a valid record of clients. Undefined is valid too, because the record is optional. */
export function isClientRecord(value: unknown): boolean {
  if (value === undefined) return true;
  const { clients, voters, formerVoters = [], addresses } = fieldsOf(value);
  const hasHosts = (voter: unknown): boolean => isTexts(fieldsOf(voter).hosts);
  return isListOf(clients, isClient) && isListOf(voters, hasHosts) && isListOf(formerVoters, hasHosts) &&
    addresses instanceof Object && Object.values(addresses).every(isTexts);
}

function isClient(value: unknown): boolean {
  const { name, node = "", unit = "", connectedTo, firstSeenMs, sinceMs, mostListed, list, running } =
    fieldsOf(value);
  const { hosts, files = [] } = fieldsOf(list);
  if (running !== undefined && !isTexts(fieldsOf(running).hosts)) return false;
  return [[name, node, unit], connectedTo, hosts, files].every(isTexts) &&
    [firstSeenMs, sinceMs, mostListed].every(Number.isFinite);
}
