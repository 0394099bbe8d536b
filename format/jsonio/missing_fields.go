package jsonio

import (
	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/jsontext"
	"fletch/format/internal/missingfield"
)

// names collects the names that the records of a split have, to find fields that none has.
type names struct {
	fields  *missingfield.Fields
	scalar  bool
	records bool   // there was one
	advice  string // see reader.advice
}

func newNames(records *arrow.Schema, scalar bool) names {
	if scalar {
		return names{fields: missingfield.New(records.Field(0)), scalar: true}
	}
	return names{fields: missingfield.New(arrow.Field{Type: arrow.StructOf(records.Fields()...)})}
}

// first looks at the first record. If it has none of the fields, it may be a wrapper around the real records.
func (n *names) first(records *jsontext.Records, advice func() string) {
	n.records = true
	if n.fields.Add(records.Seen()); !n.scalar && !n.fields.Any() {
		n.advice = advice()
	}
}

// report is called at the end of the split.
func (n *names) report(records *jsontext.Records, warnIfAll, failIfAll func(topic, text string)) {
	if n.fields.Add(records.Seen()); n.fields.Any() {
		n.advice = ""
	}
	n.fields.Report(warnIfAll, n.records, n.advice)
	n.fields.ReportRenamed(failIfAll, n.advice)
}

// Suspects implements exec.Suspecter.
func (r *reader) Suspects() bool {
	r.names.fields.Add(r.records.Seen())
	return r.names.fields.SeemsRenamed()
}
