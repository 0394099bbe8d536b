package manifest

import "strings"

// A page of the ledger has the name of a Hadoop checksum. Version 1.9 keeps such a file when it appends, and lets it be
// replaced. It would remove a file with any other hidden name, or refuse the output.
const pagePrefix, pageSuffix = ".part-ledger-", ".crc"

// PageName returns the name of a page of the ledger in a directory.
func PageName(id string) string { return pagePrefix + id + pageSuffix }

// IsPage reports whether a name in an output is that of a page.
func IsPage(name string) bool {
	return strings.HasPrefix(name, pagePrefix) && strings.HasSuffix(name, pageSuffix) && !strings.Contains(name, "/")
}
