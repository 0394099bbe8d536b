//go:build integration

package postgres

import (
	"os/exec"
	"path/filepath"
	"testing"

	"fletch/connector"
)

// run runs one of the server's client programs.
func (d *database) run(program string, args ...string) {
	d.t.Helper()
	path := filepath.Join(d.text("SELECT setting FROM pg_config WHERE name = 'BINDIR'"), program)
	if out, err := exec.CommandContext(d.t.Context(), path, args...).CombinedOutput(); err != nil {
		d.t.Fatalf("%s: %v: %s", program, err, out)
	}
}

// The dump is taken at position a, and restored at position b.
func TestStateAfterRestore(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		options            []string
		inPlace, elsewhere string // the position afterwards
	}{
		"database":        {nil, "a", "a"},
		"table and state": {[]string{"-t", "items", "-t", "public.fletch_state_*"}, "a", "a"},
		"table alone":     {[]string{"-t", "items"}, "b", ""}, // in place, it looks like a rebuilt table
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, other := newDatabase(t, keyedItems, insertItems("items", 1, 1)), newDatabase(t)
			must(t, savePosition(t, d.url, "items", "", "a"))
			dump := filepath.Join(t.TempDir(), "dump")
			d.run("pg_dump", append(c.options, "-Fc", "-f", dump, d.user("GRANT pg_read_all_data TO USER"))...)
			must(t, stage(t, d.url, items(2, 2)).commitWith("a", "b"))

			for restored, want := range map[*database]string{d: c.inPlace, other: c.elsewhere} {
				restored.run("pg_restore", "--clean", "--if-exists", "-d", restored.url, dump)
				restored.expect("SELECT id FROM items", "1")
				expectPosition(t, restored.url, "items", want)
				contents := connector.SomeRecords
				if want == "b" {
					contents = connector.ReplacedRecords
				}
				expectContents(t, restored.url, contents)
				must(t, savePosition(t, restored.url, "items", want, "c"))
				expectContents(t, restored.url, contents)
				must(t, stage(t, restored.url, items(2, 2)).commit())
				expectContents(t, restored.url, contents)
				must(t, stage(t, restored.url, nil).commitWith("c", "d"))
				expectContents(t, restored.url, connector.SomeRecords)
			}
		})
	}
}

func TestStateSurvivesDump(t *testing.T) {
	t.Parallel()
	d, restored := newDatabase(t, keyedItems), newDatabase(t)
	must(t, savePosition(t, d.url, "items", "", "a"))
	dump := filepath.Join(t.TempDir(), "dump")
	d.run("pg_dump", "-Fc", "-f", dump, d.url)
	d.run("pg_restore", "-d", restored.url, dump)
	expectPosition(t, restored.url, "items", "a")
	restored.exec("ALTER TABLE items RENAME TO renamed")
	expectPosition(t, restored.url, "renamed", "a")
}
