// Package ledger keeps what an output knows of its commits: which run has read which inputs, and written which files.
// It answers questions and computes the next state, but decides nothing, and knows no storage.
//
// A ledger has three parts. The head has the latest entries and a summary of each job. It is in the output's manifest,
// so it is committed with the rows. Older entries are in pages, which are stored before the head that names them. The
// index is the list of package consumed. The format: docs/format/ledger.md.
package ledger

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// Ledger is the ledger of an output at one moment. Only one goroutine may use it at a time. Its opener closes it.
type Ledger struct {
	Name string // of the output
	consumed.Output
	head     head
	store    Store
	contents plan.Contents
	lostPage string // the latest that has turned out to be lost, if any
}

const format = 1

type head struct {
	Format int   `json:"format"`
	Number int64 `json:"number"` // of the latest entry
	Rows   int64 `json:"rows"`   // that the entries account for
	// Loaded is the number of the latest entry of the kind Full.
	Loaded int64 `json:"loaded,omitempty"`
	// Lost is the first number after the index was lost, and Ahead the first after a restore that it does not reflect.
	Lost  int64 `json:"lost,omitempty"`
	Ahead int64 `json:"ahead,omitempty"`
	// Index is the commit that has written the index. Opaque says that this has files without a fingerprint.
	Index  string `json:"index,omitempty"`
	Opaque bool   `json:"opaque,omitempty"`
	// IndexRows is the length of that index. Unnamed counts its files that no entry names.
	IndexRows int64 `json:"index_rows,omitempty"`
	Unnamed   int64 `json:"unnamed,omitempty"`
	// Repaired is the commit of the latest repair.
	Repaired string `json:"repaired,omitempty"`
	// Replacer is the label of the named run that has last replaced the output, and ReplacerSubmitted is its time.
	Replacer          string `json:"replacer,omitempty"`
	ReplacerSubmitted int64  `json:"replacer_submitted,omitempty"`

	Jobs   map[string]job  `json:"jobs,omitempty"`
	Undone map[string]bool `json:"undone,omitempty"` // by commit
	// Apart has the pairs of jobs that make different rows from the same files, as the user has confirmed.
	Apart [][2]string `json:"apart,omitempty"`

	OpenPage bool    `json:"open_page,omitempty"` // the last page has room
	Entries  []Entry `json:"entries,omitempty"`   // after those of the pages
	pages    []string
}

// job is the summary of a job's entries.
type job struct {
	// Advanced is the number of its latest incremental entry, whose run has the time Began and the arguments Args.
	Advanced int64  `json:"advanced,omitempty"`
	Began    int64  `json:"began,omitempty"`
	Args     string `json:"args,omitempty"`
	// ReadsFiles says that it has a position in files, with the name Position.
	ReadsFiles bool   `json:"reads_files,omitempty"`
	Position   string `json:"position,omitempty"`
	// Latest is the label of the named run that began last, at the time Submitted.
	Latest    string `json:"latest,omitempty"`
	Submitted int64  `json:"submitted,omitempty"`
	// Restored is the lowest number that a restore has undone since its latest commit.
	Restored int64 `json:"restored,omitempty"`
	// Repairs is the XOR of the times of its repairs whose rows are present. Outputs that agree in it have the same ones.
	Repairs int64 `json:"repairs,omitempty"`
	// Skips is that of its latest entry: see noteSkips.
	Skips Skips `json:"skips,omitempty"`
}

// Open returns the ledger of an output, and takes over its open index.
func Open(name string, output consumed.Output, store Store) (*Ledger, error) {
	l := &Ledger{Name: name, Output: output, store: store}
	if err := l.head.decode(output.Manifest.State); err != nil {
		return nil, errors.Join(fault.Permanentf("the ledger of %s %w", name, err), l.Close())
	}
	if index := output.Manifest.Consumed; index != nil && index.Job != l.head.Index {
		l.head.Opaque = true
		l.head.Unnamed, l.head.IndexRows = l.head.Unnamed+max(index.Rows-l.head.IndexRows, 0), index.Rows
	}
	return l, nil
}

func (h *head) decode(s manifest.State) (err error) {
	if text := s.Positions[manifest.LedgerKey]; text != "" {
		err = json.Unmarshal([]byte(text), h)
	}
	if h.Format > format {
		return fmt.Errorf("has format %d: build the job with a later release of Fletch", h.Format)
	}
	h.Format, h.pages = format, s.PageIDs()
	if err != nil || slices.ContainsFunc(h.pages, func(id string) bool { return !pageForm.MatchString(id) }) {
		return errors.New("is damaged: restore the output from a backup, or choose another output")
	}
	h.Jobs, h.Undone = copyOf(h.Jobs), copyOf(h.Undone)
	return nil
}

func (h *head) encode(s *manifest.State) error {
	text, err := json.Marshal(h)
	s.Positions = copyOf(s.Positions)
	s.Positions[manifest.LedgerKey], s.Positions[manifest.PagesKey] = string(text), strings.Join(h.pages, " ")
	if len(h.pages) == 0 {
		delete(s.Positions, manifest.PagesKey)
	}
	return err
}

// summarize adds an entry to the parts of the summary that a restore undoes.
func (h *head) summarize(e *Entry) {
	if j := h.Jobs[e.Job]; e.Name != "" && e.Submitted >= j.Submitted {
		j.Latest, j.Submitted = e.Label(), e.Submitted
		h.Jobs[e.Job] = j
	}
	if e.Name != "" && e.Replaces {
		h.Replacer, h.ReplacerSubmitted = e.Label(), e.Submitted
	}
	if e.Kind != Copy {
		h.Rows += e.Rows - e.RemovedRows
	}
}

// noteSkips takes over the skips of an entry. A full load that appends knows nothing of them, and one that replaces all
// rows ends them.
func (h *head) noteSkips(e *Entry) {
	if j := h.Jobs[e.Job]; e.Kind == Incremental || e.Replaces && !e.compacts() {
		j.Skips = e.Skips
		h.Jobs[e.Job] = j
	}
}

// copyOf is maps.Clone with a result that is never nil.
func copyOf[V any](m map[string]V) map[string]V {
	clone := make(map[string]V, len(m))
	maps.Copy(clone, m)
	return clone
}
