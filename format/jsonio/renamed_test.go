package jsonio_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/local"
)

type fee struct {
	Cents int64 `json:"cents"`
}

// invoice has fields that may be absent, and three that may not: id, total and a fee's cents.
type invoice struct {
	ID     int64                      `json:"id"`
	Total  int64                      `json:"total"`
	Fee    *fee                       `json:"fee"`
	Fees   []fee                      `json:"fees"`
	ByKind map[string]fee             `json:"by_kind"`
	Paid   engine.Optional[time.Time] `json:"paid"`
	Note   string                     `json:"note,omitempty"`
	Due    time.Time                  `json:"due,omitzero"`
}

// inputOf writes each text to a file of its own, which is long enough for a task of its own with smallSplits.
func inputOf(t *testing.T, texts ...string) string {
	t.Helper()
	dir := t.TempDir()
	for i, text := range texts {
		text += strings.Repeat(" ", 1000-len(text)%1000)
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".jsonl")), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

var smallSplits = local.Config{SplitBytes: 1 << 10}

func TestRenamedMember(t *testing.T) {
	const (
		renamed = `{"id":1,"amount":5}` + "\n"
		right   = `{"id":1,"total":5,"extra":1}` + "\n"
		lacking = `{"id":1}` + "\n"
		stop    = `no record has the member "total"; no field reads "amount":`
	)
	for name, c := range map[string]struct {
		files []string
		want  string
	}{
		"renamed":            {[]string{renamed, renamed}, stop},
		"beside empty files": {[]string{"", renamed, "[]"}, stop},
		"in one task only":   {[]string{lacking, renamed, lacking}, stop},
		"others absent":      {[]string{right}, ""},
		"sparse":             {[]string{renamed, right, renamed}, ""},
		"null":               {[]string{`{"id":1,"total":null,"amount":5}`}, ""},
		"nothing unread":     {[]string{lacking}, ""},
		"behind a pointer": {
			[]string{right, `{"fee":{"sum":1}}`}, `"fee.cents"; no field reads "fee.sum":`,
		},
		"in a slice": {[]string{`{"id":1,"total":5,"fees":[{"sum":1}]}`}, `"fees.cents"; no field reads "fees.sum":`},
		"in a map":   {[]string{`{"id":1,"total":5,"by_kind":{"a":{"sum":1}}}`}, `no field reads "by_kind.value.sum":`},
		"moved":      {[]string{`{"id":1,"fee":{"cents":1,"total":5}}`}, `"total"; no field reads "fee.total":`},
	} {
		t.Run(name, func(t *testing.T) {
			job, out := engine.NewJob("invoices"), filepath.Join(t.TempDir(), "out")
			jsonio.Write(jsonio.Read[invoice](job, inputOf(t, c.files...)), out)
			done, err := local.Run(t.Context(), job, smallSplits)
			if (err != nil) != (c.want != "") || !strings.Contains(fmt.Sprint(err), c.want) {
				t.Fatalf("got %v, want %q", err, c.want)
			}
			if _, missing := os.Stat(out); (missing != nil) != (err != nil) || len(done.Counters) > 0 {
				t.Errorf("output: %v, counters: %v", missing, done.Counters)
			}
		})
	}
}

// TestRenamedMemberUnderLimit has the evidence only after the records that the job wants.
func TestRenamedMemberUnderLimit(t *testing.T) {
	renamed := strings.Repeat(`{"id":1,"amount":5}`+"\n", 200_000)
	for _, last := range []string{"", `{"total":5}`} {
		job := engine.NewJob("invoices")
		first := engine.Limit(jsonio.Read[invoice](job, inputOf(t, renamed+last)), 1)
		_, err := local.CollectWith(t.Context(), first, local.Config{SplitBytes: 64 << 20})
		if stops := strings.Contains(fmt.Sprint(err), "no record has"); stops != (last == "") {
			t.Errorf("with the last record %q: %v", last, err)
		}
	}
}

// TestRenamedMemberResumed repeats a job that has stopped, and then follows each piece of the error's advice.
func TestRenamedMemberResumed(t *testing.T) {
	type (
		old struct {
			Total int64 `json:"total"`
		}
		tagged struct {
			Total int64 `json:"amount"`
		}
		omitted struct {
			Total int64 `json:"total,omitempty"`
		}
		pointer struct {
			Total *int64 `json:"total"`
		}
	)
	in, out := inputOf(t, `{"amount":5}`, `{"amount":6}`), filepath.Join(t.TempDir(), "out")
	for range 2 {
		if err := resume[old](t, in, out); !strings.Contains(fmt.Sprint(err), "no record has") {
			t.Fatalf("got %v", err)
		}
	}
	for _, run := range []func(*testing.T, string, string) error{resume[omitted], resume[pointer], resume[tagged]} {
		if err := run(t, in, out); err != nil {
			t.Fatal(err)
		}
	}
	rows, err := local.Collect(t.Context(), jsonio.Read[tagged](engine.NewJob("check"), out))
	if fmt.Sprint(rows) != "[{5} {6}]" {
		t.Errorf("got %v, %v", rows, err)
	}
}

func resume[T any](t *testing.T, in, out string) error {
	t.Helper()
	job, config := engine.NewJob("invoices"), smallSplits
	config.Resume = true
	config.Overwrite = true
	jsonio.Write(engine.Checkpoint(jsonio.Read[T](job, in), "read", "1"), out)
	_, err := local.Run(t.Context(), job, config)
	return err
}
