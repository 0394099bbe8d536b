package consumed

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/manifest"
)

// copyMark begins the value of plan.Found.Consumes of a job that copies an output. A copyHead follows on the same line, and then the original's list
// as an encoded Change, if it has one.
const copyMark = "copy "

type copyHead struct {
	Replaces string         `json:"replaces"` // the hash of the manifest that the copy may replace
	State    manifest.State `json:"state"`
	Job      string         `json:"job"` // that has written the list. The copy keeps it, so that it has the original's Base.
}

func hashOf(m manifest.Manifest) string { return fmt.Sprintf("%x", sha256.Sum256(m.Encode())) }

// CopyFor returns plan.Found.Consumes for a copy of the output. That replaces one with the given manifest, which is empty if there is none.
func (o Output) CopyFor(replaced manifest.Manifest) (string, error) {
	head, list := copyHead{Replaces: hashOf(replaced), State: o.Manifest.State}, ""
	if d := o.Manifest.Consumed; d != nil {
		if o.File == nil {
			return "", cmp.Or(Check(d), Damaged(d, "does not exist"))
		}
		var all Change
		err := scan(io.NewSectionReader(o.File, 0, math.MaxInt64), d, func(e Entry) error {
			all.Entries = append(all.Entries, e)
			return nil
		})
		if err != nil {
			return "", err
		}
		head.Job, list = d.Job, all.Encode()
	}
	text, err := json.Marshal(head)
	return copyMark + string(text) + "\n" + list, err
}

// copied returns the state that a copy gives to the output with the manifest m, and its list, which may be nil. encoded follows copyMark.
func copied(encoded string, m manifest.Manifest) (_ manifest.State, list *Change, err error) {
	var head copyHead
	text, rest, _ := strings.Cut(encoded, "\n")
	switch err := json.Unmarshal([]byte(text), &head); {
	case err != nil:
		return m.State, nil, fault.Permanentf("the job's record of what it copies is invalid: run the job again: %w", err)
	case head.Replaces != hashOf(m):
		return m.State, nil, fault.Permanentf("%w since this one listed what it copies, so this one has published nothing: run it again", manifest.ErrConflict)
	case rest == "":
		return m.Inherit(head.State), nil, nil
	}
	if list, err = decode(rest); err == nil {
		list.job, list.Extends = head.Job, false
	}
	return m.Inherit(head.State), list, err
}
