/**
 * Prints a message as a sentence.
 *
 * @module
 */

/**
 * The words that are capitalized at the start of a message. Any other word may be a name, such as `etcd` or `n3`, whose
 * case must not change.
 */
const OPENING_WORDS: ReadonlySet<string> = new Set(
  ("a add adding alerts all allow an another any approval backups before bring change changes check choose compact compare copy correct " +
    "create decide delete do each either enable end new waiting " +
    "every find finish first fix follow for free give identify if in inspect install it its keep large leave let list log look lower make member " +
    "members mount move never no none nothing on once one only open probably put raise read remove removing renew repair replace restart " +
    "restarting restore run see set start starting stop stopping take the there these this to too two unknown unless unmask update " +
    "upgrade use wait when with without write").split(" "),
);

/** A node may have one of those words as its name. It is then the subject of a verb, or begins a list of names. */
const BEGINS_WITH_NAME =
  /^(?!(all|an|another|any|approval|each|either|it|none|nothing|there|this|unknown|waiting)\b)\w+((, \S+)*( and \S+)? (is|has|was|cannot|does|did|runs)\b|(, \S+)+ (are|have|were|do|run)\b)/;

/** Adds the capital and the full stop. Text that ends with a shell command gets no full stop, so that it can be pasted. */
export function sentence(text: string): string {
  const [word = ""] = text.split(/[ ,:]/);
  const opened = OPENING_WORDS.has(word) && !BEGINS_WITH_NAME.test(text)
    ? text.charAt(0).toUpperCase() + text.slice(1)
    : text;
  return /[.:?]$|\n|>> \S+$/.test(opened) ? opened : `${opened}.`;
}
