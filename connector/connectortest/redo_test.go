package connectortest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"fletch/connector"
)

func (d *database) checkRedo(ctx context.Context, _ string, _ []string, redo connector.Redo) error {
	return d.transact(ctx, func() error {
		switch {
		case d.bug == "removes in the check":
			d.remove(redo)
		case d.bug == "refuses a missing run" && redo.Records == 0 && !redo.All:
			return errors.New("no such run")
		case d.bug != "overlooks others' rows in the check":
			return d.checkOthers(&redo)
		}
		return nil
	})
}

func (d *database) checkOthers(redo *connector.Redo) error {
	if redo != nil && redo.All && !redo.ErasesOthers && int64(len(d.rows)) > redo.Records {
		return connector.Permanent(errors.New("other programs have added rows"))
	}
	return nil
}

func (d *database) remove(redo connector.Redo) {
	d.rows = slices.DeleteFunc(d.rows, func(row int) bool {
		if redo.All {
			return d.bug != "keeps rows without a run" || d.runs[row] != ""
		}
		return d.runs[row] == redo.Run || d.bug == "compares prefixes" && strings.HasPrefix(d.runs[row], redo.Run)
	})
}

// assign makes rows those of a change's run, in place of the ones that it redoes.
func (d *database) assign(rows []int, c connector.Change) {
	if c.Redo != nil {
		if d.remove(*c.Redo); d.bug == "stores no run in a redo" {
			return
		}
	}
	for _, row := range rows {
		d.runs[row] = c.Run
	}
}

func TestBrokenRedo(t *testing.T) {
	for _, c := range []struct{ bug, rule, text string }{
		{"removes in the check", "redo", "CheckRedo has changed the visible records"},
		{"compares prefixes", "redo", "after a redo: 2 missing"},
		{"stores no run in a redo", "redo", "without records: 2 unexpected"},
		{"refuses a missing run", "catching up", "CheckRedo has failed"},
		{"keeps rows without a run", "others' records", "with ErasesOthers: 2 unexpected"},
		{"overlooks others' rows in the check", "others' records", "CheckRedo has returned <nil>"},
		{"overlooks others' rows in the commit", "others' records", "CommitWith has returned <nil>"},
	} {
		t.Run(c.bug, func(t *testing.T) {
			expectFailure(t, c.rule, c.text, func(run runner) {
				testSink(withoutSlowRules(run, c.rule), databaseWith(c.bug, connector.Appends))
			})
		})
	}
}
