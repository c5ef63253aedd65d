/**
 * The exit codes in the answers of etcd's node check.
 *
 * @module
 */

/** From the shell, for any command. */
export const COMMAND_NOT_EXECUTABLE = 126;
export const COMMAND_NOT_FOUND = 127;

/** The answer `port`: nothing listens on the client port. */
export const NOT_LISTENING = 1;

/** The answer `disk`: the data directory has no data. */
export const NO_DATA = 1;
/** The answer `disk`: the data is too damaged to name its member. */
export const DATA_DAMAGED = 3;

/** The answer `alone`: the database shows that the cluster has had another member. */
export const NOT_ALWAYS_ALONE = 1;
