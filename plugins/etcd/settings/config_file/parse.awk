# Parses etcd's config file: YAML, of which JSON is a subset. The file may hold secrets, so it is read and edited on its node, where
# no library is installed. print.awk or edit.awk follows this text.
#
# `text` is the first document, and `at` the current position in it. Each value is a numbered node, and node 1 is the root:
#   kind[N]                  map, list, scalar, alias or null; isFlow[N] if it is written with brackets
#   child[N, 1…size[N]]      the nodes in a map or a list; key[N] is the key of a node, and keyAt[N] its position
#   from[N], to[N]           the position of the value, and the position after it
#   value[N], target[N]      the text of a scalar, and the node for which an alias stands
#   hasAnchor[N]             an alias may stand for this node

{ text = text $0 "\n" }

# The message has no text of the file.
function fail(why, position,    before) {
	before = substr(text, 1, position - 1)
	print "line " (gsub(/\n/, "", before) + 1) " of " ENVIRON["etcd_config_name"] " " why > "/dev/stderr"
	exit 1
}

# Whether the text at the current position matches. The pattern begins with ^. Sets RLENGTH.
function sees(pattern) { return match(substr(text, at), pattern) }

# Consumes and returns the text that `sees` has matched.
function take() { at += RLENGTH; return substr(text, at - RLENGTH, RLENGTH) }

function column(position,    start) {
	for (start = position; start > 1 && substr(text, start - 1, 1) != "\n";) start--
	return position - start
}

# Skips blanks and comments.
function skip(    start) {
	while (sees("^[ \t\n]+") || sees("^#[^\n]*")) {
		start = at
		if (take() ~ /^#/) isComment[start] = 1
	}
}

function quoted(    raw, result, code) {
	if (sees("^'([^']|'')*'")) {
		result = substr(take(), 2, RLENGTH - 2)
		gsub(/''/, "'", result)
	} else {
		if (!sees("^\"([^\"\\\\]|\\\\.)*\"")) fail("has a quote that is not closed", at)
		raw = substr(take(), 2, RLENGTH - 2)
		while (match(raw, /\\(u00[2-7][0-9a-fA-F]|\n[ \t]*|.)/)) {
			code = substr(raw, RSTART + 1, RLENGTH - 1)
			if (code ~ /^u00/) code = sprintf("%c", 16 * substr(code, 4, 1) + index("123456789abcdef", tolower(substr(code, 5))))
			else if (code ~ /^\n/) code = ""
			else if (code ~ /^[nrt]$/) code = " "
			result = result substr(raw, 1, RSTART - 1) code
			raw = substr(raw, RSTART + RLENGTH)
		}
		result = result raw
	}
	gsub(/[ \t]*\n[ \t\n]*/, " ", result)
	return result
}

# A scalar without quotes, as far as it is on this line. It ends before a comment, and before a colon with a blank.
function plain(inFlow,    line) {
	sees(inFlow ? "^[^][{},\n]*" : "^[^\n]*")
	line = substr(text, at, RLENGTH)
	sub(/([ \t]#|:[ \t]).*|:$/, "", line)
	sub(/[ \t]+$/, "", line)
	at += length(line)
	return line
}

function scalar(inFlow) { return sees("^[\"']") ? quoted() : plain(inFlow) }

function seesKey(    start, isKey) {
	start = at
	scalar(0)
	isKey = sees("^[ \t]*:[ \t\n]")
	at = start
	return isKey
}

# Parses `key: value` in a map. etcd's parser ignores the case of keys.
function pair(map, indent, inFlow,    start, name, node) {
	start = at
	name = tolower(scalar(inFlow))
	if (!sees("^[ \t\n]*:")) fail("is neither YAML nor JSON", start)
	take()
	node = parseValue(indent, inFlow, 0)
	key[node] = name
	keyAt[node] = start
	child[map, ++size[map]] = node
}

function flow(node,    closing, item) {
	isFlow[node] = 1
	kind[node] = sees("^[{]") ? "map" : "list"
	closing = kind[node] == "map" ? "^[}]" : "^[]]"
	at++
	for (skip(); !sees(closing); skip()) {
		if (kind[node] == "map") pair(node, -1, 1)
		else { item = parseValue(-1, 1, 1); child[node, ++size[node]] = item }
		skip()
		if (sees("^,")) at++
		else if (!sees(closing)) fail("is neither YAML nor JSON", at)
	}
	at++
}

function block(node,    indent, end, item) {
	indent = column(at)
	kind[node] = sees("^-[ \t\n]") ? "list" : "map"
	do {
		if (kind[node] == "map") pair(node, indent, 0)
		else { at++; item = parseValue(indent, 0, 1); child[node, ++size[node]] = item }
		end = at
		skip()
	} while (at <= length(text) && column(at) == indent && (kind[node] == "map" || sees("^-[ \t\n]")))
	at = end
}

# The further lines of a scalar, which are indented more than its key. After `|` or `>`, they have no comments.
function continuation(indent, isLiteral,    result, end) {
	for (end = at; sees("^[ \t]*\n[ \t\n]*"); end = at) {
		take()
		if (at > length(text) || column(at) <= indent || (!isLiteral && sees("^#"))) break
		result = result " " (isLiteral && sees("^[^\n]*") ? take() : plain(0))
	}
	at = end
	return result
}

# Parses the value after a key or a dash with this indentation, and returns its node.
function parseValue(indent, inFlow, isItem,    node, end, anchor, isOnNewLine, word) {
	node = ++nodes
	size[node] = isFlow[node] = 0
	value[node] = ""
	end = at
	for (skip(); sees("^[&!][^], \t\n}]*") && (column(at) > indent || inFlow); skip()) {
		word = take()
		if (word ~ /^&/) anchor = substr(word, 2)
		end = at
	}
	hasAnchor[node] = anchor != ""
	isOnNewLine = index(substr(text, end, at - end), "\n")
	from[node] = at
	kind[node] = "scalar"
	if (at > length(text) || (inFlow ? sees("^[],}]") : isOnNewLine && column(at) + (!isItem && sees("^-[ \t\n]")) <= indent)) {
		kind[node] = "null"
		from[node] = at = end
	} else if (sees("^[[{]")) flow(node)
	else if (sees("^[*][^], \t\n}]+")) {
		kind[node] = "alias"
		target[node] = anchored[substr(take(), 2)]
	} else if (!inFlow && (isOnNewLine || isItem) && (sees("^-[ \t\n]") || seesKey())) block(node)
	else if (sees("^[\"']")) value[node] = quoted()
	else if (!inFlow && sees("^[|>][^\n]*")) {
		take()
		value[node] = substr(continuation(indent, 1), 2)
	} else {
		word = plain(inFlow)
		if (word ~ /^(~|null|Null|NULL)$/) kind[node] = "null"
		else value[node] = word (inFlow ? "" : continuation(indent, 0))
	}
	to[node] = at
	if (anchor != "") anchored[anchor] = node
	return node
}

function parse() {
	nodes = 0
	split("", isComment)
	at = begin
	parseValue(-1, 0, 1)
	skip()
	if (at <= length(text) || kind[1] !~ /map|null/) fail("is neither YAML nor JSON", kind[1] == "map" ? at : from[1])
}

# Sets aside what is not a part of the first document, and what an edit has to restore: the byte order mark, and the line ending.
function prepare() {
	if (text ~ /^(\377\376|\376\377)/) fail("is in UTF-16. Save the file as UTF-8", 1)
	if (sub(/^\357\273\277/, "", text)) byteOrderMark = "\357\273\277"
	lineEnding = text ~ /\r\n./ ? "\r\n" : text ~ /\r./ ? "\r" : "\n"
	gsub(/\r\n?/, "\n", text)
	at = 1
	for (skip(); sees("^%[^\n]*"); skip()) take()
	begin = sees("^---[ \t\n]") ? at + 3 : 1
	if (match(substr(text, begin), /\n(---|\.\.\.)[ \t\n]/)) {
		laterDocuments = substr(text, begin + RSTART)
		text = substr(text, 1, begin + RSTART - 1)
	}
	parse()
}

# The node of a key in a map, or 0. Of two equal keys, etcd uses the last.
function find(map, name,    position) {
	for (position = size[map]; position > 0; position--) if (key[child[map, position]] == name) return child[map, position]
	return 0
}

function resolved(node) { return kind[node] == "alias" ? target[node] : node }
