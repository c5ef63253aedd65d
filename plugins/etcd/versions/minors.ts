/**
 * Minor versions of etcd, as the numbers that `minorOf` returns.
 *
 * @module
 */

export const ETCD_3_4 = 304;
export const ETCD_3_5 = 305;
export const ETCD_3_6 = 306;
export const ETCD_3_7 = 307;
