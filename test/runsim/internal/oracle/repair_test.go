package oracle

import (
	"cmp"
	"slices"
	"testing"
	"time"
)

// nights is a model whose output has one run with two rows, and another with one.
type nights struct {
	*Model
	first, second []Stored
}

func newNights(t *testing.T) *nights {
	n := &nights{Model: New()}
	n.Set("in", []Stored{{ID: 1, File: "a"}, {ID: 2, File: "a"}, {ID: 3, File: "b"}})
	n.first, n.second = compute(n.start("first", ""), 1, 1, 2), compute(n.start("second", ""), 2, 3)
	if n.commit(n.first) != nil || n.commit(n.first, n.second) != nil {
		t.Fatal("ordinary runs break a rule")
	}
	return n
}

func (n *nights) start(name string, repair Repair) *Try {
	all := func(Row) bool { return true }
	return n.Start(Command{Run: name, Name: name, Repair: repair, Source: "in", Wants: all, Outputs: []string{"out"}})
}

func (n *nights) redo(ids ...int64) []Stored { return compute(n.start("first", Redo), 1, ids...) }

func (n *nights) commit(rows ...[]Stored) *Violation { return n.Observe("out", slices.Concat(rows...)) }

// cutRedo cuts the power after the commit of a redo, which leaves some rows.
func (n *nights) cutRedo(left ...[]Stored) *Violation {
	if v := cmp.Or(n.start("first", "").Succeed(), n.commit(n.redo(1, 2), n.second)); v != nil {
		return &Violation{Kind: "before the power cut"}
	}
	n.PowerCut("out", slices.Concat(left...))
	return n.commit(left...)
}

func compute(t *Try, submitted int64, ids ...int64) (rows []Stored) {
	b := t.Declare(time.Unix(submitted, 0))
	for _, id := range ids {
		rows = append(rows, Stored{Row: b.Add(WithCode(Row{ID: id}, t.Code), true)})
	}
	return Unstamp(rows)
}

func TestRulesOfRepairs(t *testing.T) {
	missing := []Finding{{Output: "out", Missing: true, Reached: true}}
	for name, c := range map[string]struct {
		want Kind
		play func(*nights) *Violation
	}{
		"an exact redo":     {"", func(n *nights) *Violation { return n.commit(n.redo(1, 2), n.second) }},
		"half a batch":      {Torn, func(n *nights) *Violation { return n.commit(n.redo(1, 2)[:1], n.second) }},
		"old and new rows":  {Torn, func(n *nights) *Violation { return n.commit(n.redo(1), n.first[1:], n.second) }},
		"neither":           {Erased, func(n *nights) *Violation { return n.commit(n.second) }},
		"an unread record":  {Erased, func(n *nights) *Violation { return n.commit(n.redo(1), n.second) }},
		"another run's row": {Erased, func(n *nights) *Violation { return n.commit(n.redo(1, 2, 3)) }},
		"an idle redo":      {Stale, func(n *nights) *Violation { return n.start("first", Redo).Succeed() }},
		"a wrong report":    {Untrue, func(n *nights) *Violation { return n.Abandon("first").Succeed(missing) }},
		"deleted rows": {Resurrected, func(n *nights) *Violation {
			n.Truncate("out")
			return n.commit(n.redo(1, 2))
		}},
		"a late commit": {Revived, func(n *nights) *Violation {
			rows := n.redo(1, 2)
			n.Abandon("first").Succeed(missing)
			return n.commit(rows, n.second)
		}},
		"a late commit after a backup from before": {"", func(n *nights) *Violation {
			rows := n.redo(1, 2)
			restored := n.Backup("out")
			n.Abandon("first").Succeed(missing)
			restored()
			return n.commit(rows, n.second)
		}},
		"a late commit after a backup from afterwards": {Revived, func(n *nights) *Violation {
			rows := n.redo(1, 2)
			n.Abandon("first").Succeed(missing)
			n.Backup("out")()
			n.Reset("out", slices.Concat(n.first, n.second))
			return n.commit(rows, n.second)
		}},
		"a power cut undoes a redo": {"", func(n *nights) *Violation { return n.cutRedo(n.first, n.second) }},
		"a power cut loses more":    {Erased, func(n *nights) *Violation { return n.cutRedo(n.second) }},
	} {
		if v := c.play(newNights(t)); v == nil && c.want != "" || v != nil && v.Kind != c.want {
			t.Errorf("%s: got %v, want %q", name, v, c.want)
		}
	}
}
