package ledger_test

import (
	"errors"
	"strings"
	"testing"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

func TestCommitAfterAnother(t *testing.T) {
	full := func(name, args string) ledger.Entry {
		return ledger.Entry{Kind: ledger.Full, Name: name, Args: args}
	}
	replace := func(submitted int64) ledger.Entry {
		return ledger.Entry{Kind: ledger.Full, Replaces: true, Submitted: submitted}
	}
	for _, test := range []struct {
		name            string
		stalled, faster ledger.Entry
		want            error
	}{
		{"another run", full("mon", "x"), full("tue", "x"), nil},
		{"the same run", full("mon", "x"), full("mon", "x"), manifest.ErrDuplicate},
		{"other arguments", full("mon", "x"), full("mon", "y"), manifest.ErrConflict},
		{"an incremental run", full("mon", "x"), ledger.Entry{Kind: ledger.Incremental}, manifest.ErrConflict},
		{"a compaction", full("mon", "x"), ledger.Entry{Kind: ledger.Copy}, nil},
		{"a later replacement", replace(1), replace(2), manifest.ErrConflict},
		{"an earlier replacement", replace(2), replace(1), nil},
	} {
		o := newOutput(t)
		stalled := o.propose(test.stalled)
		o.add(test.faster)
		if err := o.commit(stalled); !errors.Is(err, test.want) {
			t.Errorf("after %s: got %v, want %v", test.name, err, test.want)
		}
	}
}

func TestOvertakenPartitions(t *testing.T) {
	o := newOutput(t)
	replace := func(submitted int64, partition string) ledger.Entry {
		run := ledger.Run{Name: partition, Submitted: submitted}
		return ledger.Entry{Kind: ledger.Full, Run: run, Files: []plan.Written{{Replaces: partition}}}
	}
	stalled := o.propose(replace(2, "own"))
	o.add(replace(3, "later"))
	o.add(replace(1, "earlier"))
	commit, err := o.open().Begin(t.Context(), stalled, nil)
	o.check(err)
	if got, err := commit.Overtaken(t.Context()); err != nil || len(got) != 1 || !got["later"] {
		t.Errorf("got %v, %v, want only the later partition", got, err)
	}
}

func TestUnusableHead(t *testing.T) {
	for _, test := range []struct{ key, value, want string }{
		{manifest.LedgerKey, `{"format":3}`, "later release"},
		{manifest.LedgerKey, `{"format":`, "is damaged"},
		{manifest.PagesKey, "../page", "is damaged"},
	} {
		var stored consumed.Output
		stored.Manifest.Positions = map[string]string{test.key: test.value}
		if _, err := ledger.Open("out", stored, nil); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want %q", test.value, err, test.want)
		}
	}
}
