package oracle

import (
	"fmt"
	"strings"
)

// Violation is a broken rule.
type Violation struct {
	Kind   Kind
	Place  string // may be empty
	Record int64  // the ID of the wrong row, or zero
	Detail string
}

// Kind is a kind of violation.
type Kind string

// The violations that the model finds.
const (
	Doubled     Kind = "doubled"     // an output has a record twice
	Corrupt     Kind = "corrupt"     // it has a row that no source had, or can't be read
	Erased      Kind = "erased"      // a committed row is gone
	Resurrected Kind = "resurrected" // a deleted row is back
	Missing     Kind = "missing"     // a command has succeeded without a row
	Unmentioned Kind = "unmentioned" // a retry has left out a late file without naming it
	Stale       Kind = "stale"       // a replaced output has kept an outdated row
	Silent      Kind = "silent"      // a warning is missing
	Noisy       Kind = "noisy"       // a warning is not permitted
	Torn        Kind = "torn"        // an output has only a part of a commit
	Revived     Kind = "revived"     // a commit has landed after it was refused or abandoned
	Untrue      Kind = "untrue"      // a report about a run is wrong
)

// The violations that the simulated user finds.
const (
	Undone     Kind = "undone"     // another program's change to a file is undone
	Stray      Kind = "stray"      // an output keeps a part that is not committed
	Refused    Kind = "refused"    // a command asks for the user's help without a reason
	Late       Kind = "late"       // it asks about its input only after it has changed an output
	Stuck      Kind = "stuck"      // neither repeating a command nor following its advice helps
	Hung       Kind = "hung"       // a command does not end
	Unexpected Kind = "unexpected" // it does not end as its script says
)

// IsOmission reports whether only a message is missing.
func (k Kind) IsOmission() bool { return k == Unmentioned || k == Silent }

func violation(kind Kind, place string, r Row) *Violation {
	return &Violation{kind, place, r.ID, fmt.Sprintf("%+v", r)}
}

func violationf(kind Kind, place, format string, args ...any) *Violation {
	return &Violation{Kind: kind, Place: place, Detail: fmt.Sprintf(format, args...)}
}

func (v *Violation) String() string {
	return strings.Join(strings.Fields(fmt.Sprint(v.Kind, " ", v.Place, " ", v.Detail)), " ")
}
