/**
 * Logs in to servers that require SASL from all clients (`sessionRequireClientSASLAuth`).
 *
 * A session can be opened without a login, but reading and writing znodes needs a login. Quorate reads
 * `/zookeeper/config` and `/quorate` in each check, and changes them through ZooKeeper's own shell. Both log
 * in as the user in a JAAS file on the node. ZooKeeper's clients use the same format, so an operator's own
 * shell can share the file, and each password is stored only once.
 *
 * @module
 */
import text from "./sasl_login.sh" with { type: "text" };

/** The shell functions that log in, if `zk_by_login` says that a login is needed. */
export const loginShell: string = text;

/** The exit code of `zk_login` if the login has failed. */
export const NO_LOGIN = 4;
