/** No endpoint of the lease store has answered. The message has the error of each endpoint. */
export class Unreachable extends Error {
  override readonly name = "Unreachable";
}
