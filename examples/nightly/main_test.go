//go:build integration

package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/local"
	"fletch/test/servers"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// pipeline is the example with its database and its service, which labels a text with its first word and refuses an empty one.
type pipeline struct {
	*testing.T
	db           *servers.PostgresServer
	service, dir string
	down         atomic.Bool
	answers      atomic.Int32
}

func newPipeline(t *testing.T) *pipeline {
	p := &pipeline{T: t, db: servers.Postgres(t), dir: t.TempDir()}
	t.Setenv("PGPASSWORD", p.db.Password)
	service := httptest.NewServer(p)
	t.Cleanup(service.Close)
	p.service = service.URL
	p.createTables()
	p.must(os.Mkdir(p.dir+"/in", 0o777))
	return p
}

func (p *pipeline) createTables() {
	readme, err := os.ReadFile("README.md")
	p.must(err)
	_, tables, _ := strings.Cut(string(readme), "```sql\n")
	tables, _, _ = strings.Cut(tables, "```")
	p.sql(tables)
}

func (p *pipeline) args() []string {
	return []string{
		"--input", p.dir + "/in", "--lake", p.dir + "/lake", "--db", p.db.URL("postgres"), "--service", p.service,
	}
}

func (p *pipeline) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	text, err := io.ReadAll(r.Body)
	switch {
	case err != nil || len(text) == 0:
		http.Error(w, "no text", http.StatusUnprocessableEntity)
	case p.down.Load() && !strings.Contains(string(text), "charged"):
		http.Error(w, "down", http.StatusServiceUnavailable)
	default:
		p.answers.Add(1)
		fmt.Fprintln(w, strings.Fields(string(text))[0])
	}
}

func (p *pipeline) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *pipeline) sql(statement string) string {
	p.Helper()
	rows, err := p.db.SQL(p.Context(), statement)
	p.must(err)
	return rows
}

func (p *pipeline) arrive(name string) {
	text, err := os.ReadFile(filepath.Join("tickets", name))
	p.must(err)
	p.must(os.WriteFile(filepath.Join(p.dir, "in", name), text, 0o666))
}

// run runs the command, which must fail with an error that has the text, or succeed if that is empty.
func (p *pipeline) run(id, text string) {
	p.Helper()
	job, err := Job(p.args())
	p.must(err)
	done, err := local.Run(p.Context(), job, local.Config{RunID: id})
	if (err == nil) != (text == "") || !strings.Contains(fmt.Sprint(err), text) {
		p.Fatalf("run %s: got %v, want %q", id, err, text)
	}
	if id == "tuesday" && len(done.Warnings) > 0 { // an ordinary night
		p.Errorf("run %s warns: %v", id, done.Warnings)
	}
}

// expect checks the three outputs, and how many texts the service has labelled.
func (p *pipeline) expect(table, lake, failed string, answers int32) {
	p.Helper()
	const rows = "SELECT string_agg(concat_ws(':', id, plan, label, regexp_replace(file, '.*/|.jsonl', '', 'g')), ' ' ORDER BY id) FROM tickets"
	got := []string{
		p.sql(rows),
		p.ids("tickets", func(job *engine.Job, dir string) engine.Dataset[int64] {
			return engine.Map(parquetio.Read[row](job, dir), func(r row) int64 { return r.ID })
		}),
		p.ids("failed", func(job *engine.Job, dir string) engine.Dataset[int64] {
			return engine.Map(jsonio.Read[engine.Failure[request]](job, dir), func(f engine.Failure[request]) int64 { return f.Request.Row.ID })
		}),
		fmt.Sprint(p.answers.Load()),
	}
	if want := []string{table, lake, failed, fmt.Sprint(answers)}; !slices.Equal(got, want) {
		p.Fatalf("the table, the lake, the failures and the answers are\n%q, want\n%q", got, want)
	}
}

// ids returns the sorted IDs of the tickets in an output, which need not exist.
func (p *pipeline) ids(output string, read func(*engine.Job, string) engine.Dataset[int64]) string {
	p.Helper()
	dir := filepath.Join(p.dir, "lake", output)
	if _, err := os.Stat(dir); os.IsNotExist(err) {
		return ""
	}
	ids, err := local.Collect(p.Context(), read(engine.NewJob("read"), dir))
	p.must(err)
	slices.Sort(ids)
	return strings.Trim(fmt.Sprint(ids), "[]")
}

func TestRepeatedCommands(t *testing.T) {
	p := newPipeline(t)
	p.arrive("monday.jsonl")

	// The service answers one request during its outage, and is not asked for that again.
	p.down.Store(true)
	p.run("monday", "503")
	p.expect("", "", "", 1)
	p.down.Store(false)

	// The table refuses a row when the failures are already committed.
	p.sql("ALTER TABLE tickets ADD CONSTRAINT known CHECK (plan IS NOT NULL)")
	for range 2 {
		p.run("monday", `"known"`)
		p.expect("", "", "4", 4)
	}
	p.sql("ALTER TABLE tickets DROP CONSTRAINT known")

	// A file that arrives meanwhile is left to the next run.
	p.arrive("tuesday.jsonl")
	for range 2 {
		p.run("monday", "")
		p.expect("1:free:I:monday 2:pro:The:monday 3:How:monday", "1 2 2 3", "4", 4)
	}
	for _, id := range []string{"tuesday", "monday", "wednesday"} {
		p.run(id, "")
		p.expect("1:free:Thanks:tuesday 2:pro:The:monday 3:How:monday 5:pro:Please:tuesday", "1 1 2 2 2 3 5", "4", 7)
	}
	if left := p.sql("SELECT tablename FROM pg_tables WHERE tablename LIKE 'fletch_staging%'"); left != "" {
		t.Errorf("staging tables are left: %s", left)
	}
}
