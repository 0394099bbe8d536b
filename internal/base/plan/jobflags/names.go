package jobflags

import (
	"iter"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"fletch/internal/base/plan"
)

// leftOut takes the place of a name that does not count. No command line contains it.
const leftOut = "\x00"

// maxTokens is the most tokens that a name may span, as in/day=1 spans two. It keeps the time for long lists linear.
const maxTokens = 32

// password matches the password of a URL. It selects no rows, whatever the URL is for.
var password = regexp.MustCompile(`(://[^:/?#@,\s]*):[^/?#,\s]*@`)

// names has the canonical names of what a job reads and writes, and of the directories above them.
type names struct {
	dir string // the working directory
	// exempt has those that don't count. An output has its own ledger, and the position has the path of each file that
	// it has consumed, so another name there never makes a job skip input.
	exempt map[string]bool
	// others has those that count by their canonical spelling.
	others    map[string]bool
	addresses map[uint64]bool // of the connectors that the job writes to
	options   map[string]bool // of the stores' URLs, with the question mark
}

func namesOf(g *plan.Graph, dir string) *names {
	n := &names{
		dir: dir, exempt: map[string]bool{}, others: map[string]bool{},
		addresses: map[uint64]bool{}, options: map[string]bool{},
	}
	incremental := 0          // patterns and connectors
	below := map[string]int{} // how many of them each name covers
	for i := range g.Nodes {
		switch node := &g.Nodes[i]; {
		case node.Source != nil:
			if node.Source.OnlyNew {
				incremental += max(len(node.Source.Patterns), 1)
			}
			for _, pattern := range node.Source.Patterns {
				for name := range n.add(pattern) {
					if node.Source.OnlyNew {
						below[name]++
					}
				}
			}
		case node.WritesFiles() || node.WritesTable():
			for name := range n.add(node.Sink.Path) {
				n.exempt[name] = true
			}
		case node.Sink != nil:
			n.addresses[node.Connector.Address] = true
		case node.Calls != nil: // saved results have no ledger, so they are not exempt
			n.add(node.Calls.Saved)
		}
	}
	// The name of only some incremental inputs may also select rows of the others.
	for name, count := range below {
		if count == incremental {
			n.exempt[name] = true
		}
	}
	return n
}

// add records a path or a URL of the job. It returns its canonical name and those of the directories above it.
func (n *names) add(path string) iter.Seq[string] {
	_, options := plan.SplitOptions(path)
	isQuery := strings.HasPrefix(strings.ToLower(path), "http") // it is a part of the file's name
	if strings.Contains(options, "=") && !isQuery {             // otherwise ? is a wildcard
		n.options[options] = true
	}
	all := withParents(n.canonical(path))
	for name := range all {
		n.others[name] = true
	}
	return all
}

// canonical returns the one spelling of a path or a URL, or "" if it names nothing in storage.
func (n *names) canonical(path string) string {
	if path == "" || path == plan.Stdio {
		return ""
	}
	path = strings.TrimPrefix(path, "file://")
	switch {
	case filepath.IsAbs(path):
		return filepath.Clean(path)
	case !strings.Contains(path, "://"):
		return filepath.Join(n.dir, path)
	}
	// Unknown options may be followed by other tokens.
	if directory, options := plan.SplitOptions(path); n.options[options] {
		path = directory
	}
	return strings.TrimRight(path, "/")
}

// withParents yields a canonical name and the directories above it, without the root or the bare scheme.
func withParents(canonical string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for name := canonical; name != "" && !strings.HasSuffix(name, ":/"); {
			if !yield(name) {
				return
			}
			name = name[:max(strings.LastIndexByte(name, '/'), 0)]
		}
	}
}

// normalize returns the value of a flag with each name in it left out, or in its canonical spelling.
func (n *names) normalize(value string) string {
	var parts []string // tokens, and the separators between them
	for {
		token, length := n.firstToken(value)
		isRepeated := token == leftOut && len(parts) > 0 && parts[len(parts)-2] == leftOut
		if isRepeated {
			parts = parts[:len(parts)-2]
		}
		parts = append(parts, token)
		if length == len(value) {
			return password.ReplaceAllString(strings.Join(parts, ""), "$1@")
		}
		parts = append(parts, value[length:length+1])
		value = value[length+1:]
	}
}

// firstToken returns what counts of the longest name with which a value begins, and the length of that name. If there
// is none, it returns the first token.
func (n *names) firstToken(value string) (token string, length int) {
	ends := tokenEnds(value)
	for _, end := range slices.Backward(ends) {
		text := value[:end]
		name := n.canonical(text)
		isAddress := text != "" && n.addresses[plan.AddressOf(text)]
		switch {
		case n.exempt[name] || isAddress:
			return leftOut, len(text)
		case n.others[name]:
			return name, len(text)
		}
	}
	return value[:ends[0]], ends[0]
}

// tokenEnds returns where the first tokens of a value end. The last token ends with the value.
func tokenEnds(value string) (ends []int) {
	for i := 0; i < len(value) && len(ends) < maxTokens; i++ {
		if strings.IndexByte(",=:", value[i]) >= 0 && !strings.HasPrefix(value[i:], "://") {
			ends = append(ends, i)
		}
	}
	if len(ends) < maxTokens {
		ends = append(ends, len(value))
	}
	return ends
}
