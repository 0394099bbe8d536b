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
	isOld    bool   // the stored head has an earlier format
	// forgetsNames says that only the entries may have the names of old runs: see recallNames.
	forgetsNames bool
	index        *consumed.List // see openIndex
}

const format = 2

type head struct {
	Format int   `json:"format"`
	Number int64 `json:"number"` // of the latest entry
	Rows   int64 `json:"rows"`   // that the entries account for
	// Loaded is the number of the latest entry of the kind Full.
	Loaded int64 `json:"loaded,omitempty"`
	// Lost is the first number after the index was lost, and Ahead the first after a restore that it does not reflect.
	Lost  int64 `json:"lost,omitempty"`
	Ahead int64 `json:"ahead,omitempty"`
	// Recreated is the first number after another table took the output's place.
	Recreated int64 `json:"recreated,omitempty"`
	// Index is the commit that has written the index.
	Index string `json:"index,omitempty"`
	// Upgraded says that the index has files of format 1. Unanchored says that some of these may be short.
	Upgraded   bool `json:"upgraded,omitempty"`
	Unanchored bool `json:"unanchored,omitempty"`
	// Unrecorded says that the output has rows of jobs, whose inputs neither the index nor an entry has.
	Unrecorded bool `json:"unrecorded,omitempty"`
	// Appended is the first number after a job has added rows to a directory with an index, but no entry.
	Appended int64 `json:"appended,omitempty"`
	// IndexRows is the length of that index. Unnamed counts its files that no entry names.
	IndexRows int64 `json:"index_rows,omitempty"`
	Unnamed   int64 `json:"unnamed,omitempty"`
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

// job is the summary of a job's entries. Redos change none of its numbers, because they don't look at other runs.
type job struct {
	// Advanced is the number of its latest incremental entry, and Checked that of its latest tracked one.
	Advanced int64 `json:"advanced,omitempty"`
	Checked  int64 `json:"checked,omitempty"`
	// Arguments are those of the later of these two entries.
	Arguments
	// Equivalent has disjoint sets of salts whose arguments select the same rows. None is empty.
	Equivalent [][]consumed.Salt `json:"equivalent,omitempty"`
	// Agreed is Entry.agreement of its latest run.
	Agreed int64 `json:"agreed,omitempty"`
	// ReadsFiles says that it has a position in files, with the name Position.
	ReadsFiles bool   `json:"reads_files,omitempty"`
	Position   string `json:"position,omitempty"`
	// Latest is the label of the named run that began last, at the time Submitted.
	Latest    string `json:"latest,omitempty"`
	Submitted int64  `json:"submitted,omitempty"`
	// Restored is the lowest number that a restore has undone since its latest commit.
	Restored int64 `json:"restored,omitempty"`
	// Skips has the IDs of abandoned runs whose input its position has passed: see old_forms.go.
	Skips map[string]int64 `json:"skips,omitempty"`
}

// since returns the number up to which the job has seen what others have done to the output.
func (j job) since() int64 { return max(j.Advanced, j.Checked) }

// Open returns the ledger of an output, and takes over its open index.
func Open(name string, output consumed.Output, store Store) (*Ledger, error) {
	l := &Ledger{Name: name, Output: output, store: store}
	if err := l.head.decode(output.Manifest.State); err != nil {
		return nil, errors.Join(fault.Permanentf("the ledger of %s %w", name, err), l.Close())
	}
	l.upgrade()
	return l, nil
}

func (h *head) decode(s manifest.State) (err error) {
	if text := s.Positions[manifest.LedgerKey]; text != "" {
		err = json.Unmarshal([]byte(text), h)
	}
	if h.Format > format {
		return fmt.Errorf("has format %d: build the job with a later release of Fletch", h.Format)
	}
	h.pages = s.PageIDs()
	for _, j := range h.Jobs {
		if slices.ContainsFunc(j.Equivalent, func(class []consumed.Salt) bool { return len(class) == 0 }) {
			err = errors.New("empty class")
		}
	}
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
	j := h.Jobs[e.Job]
	if e.Name != "" && e.Submitted >= j.Submitted {
		j.Latest, j.Submitted = e.Label(), e.Submitted
	}
	if e.Repair != plan.Redo && e.Kind == Incremental {
		j.Advanced, j.Arguments = e.Number, e.Arguments()
	}
	if e.Repair != plan.Redo && e.Tracked {
		j.Checked, j.Arguments = e.Number, e.Arguments()
	}
	if e.Kind != Copy {
		j.Agreed = e.agreement()
	}
	h.Jobs[e.Job] = j
	if e.Name != "" && e.Replaces {
		h.Replacer, h.ReplacerSubmitted = e.Label(), e.Submitted
	}
	if e.Replaces {
		h.Rows = 0
	}
	if e.Kind != Copy {
		h.Rows += e.Rows - e.RemovedRows
	}
}

// openIndex verifies the index once. It returns nil if there is none.
func (l *Ledger) openIndex() (_ *consumed.List, err error) {
	if l.index == nil {
		l.index, err = l.List()
	}
	return l.index, err
}

// copyOf is maps.Clone with a result that is never nil.
func copyOf[V any](m map[string]V) map[string]V {
	clone := make(map[string]V, len(m))
	maps.Copy(clone, m)
	return clone
}
