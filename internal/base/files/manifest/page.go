package manifest

import "strings"

// A page of the ledger has the name of a Hadoop checksum.
const pagePrefix, pageSuffix = ".part-ledger-", ".crc"

// PageName returns the name of a page of the ledger in a directory.
func PageName(id string) string { return pagePrefix + id + pageSuffix }

// IsPage reports whether a name in an output is that of a page.
func IsPage(name string) bool {
	return strings.HasPrefix(name, pagePrefix) && strings.HasSuffix(name, pageSuffix) && !strings.Contains(name, "/")
}

// The ledger's head and the IDs of its pages are stored among the positions.
const (
	LedgerKey = "fletch.ledger"
	PagesKey  = "fletch.ledger.pages"
	// MarkPrefix begins the name of the mark that is stored beside a position: see exec.TableListing.
	MarkPrefix = "fletch.mark "
)

// PageIDs returns those of the ledger's pages, the oldest first.
func (s State) PageIDs() []string { return strings.Fields(s.Positions[PagesKey]) }

// LedgerFiles returns the names of the pages and of the list of consumed files.
func (m Manifest) LedgerFiles() (names []string) {
	for _, id := range m.PageIDs() {
		names = append(names, PageName(id))
	}
	if m.Consumed != nil {
		names = append(names, m.Consumed.Name)
	}
	return names
}

// HasPositions reports whether any source has a position.
func (s State) HasPositions() bool {
	for name := range s.Positions {
		if name != LedgerKey && name != PagesKey {
			return true
		}
	}
	return false
}
