/**
 * Logging in to servers that take no other clients (`sessionRequireClientSASLAuth`).
 *
 * A session can be opened without a login; only reading and writing znodes takes one. Quorate reads `/zookeeper/config` and
 * `/quorate` with each check, and changes them through ZooKeeper's own shell. Both log in as the user of a JAAS file on the node, the
 * form in which ZooKeeper's clients take their user: so an operator's own shell can use the same file, and each password is in
 * one place.
 *
 * @module
 */
import text from "./sasl_login.sh" with { type: "text" };

/** The functions that log in, where `zk_by_login` says that this is needed. */
export const loginShell: string = text;

/** `zk_login` could not log in. */
export const NO_LOGIN = 4;
