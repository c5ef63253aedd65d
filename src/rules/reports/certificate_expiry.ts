/**
 * Reports certificates of members, and their CAs, that expire within 30 days. It forbids no change.
 *
 * @module
 */

export {
  expiredOn,
  expiriesIn,
  expiring,
  expiryTimes,
  hasExpired,
  toRenew,
} from "../../model/certificate_expiry.ts";
