//go:build integration && soak

package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"fletch/engine/httpcall"
	"fletch/test/loopback"
)

var airflowProgram = flag.String("airflow", "airflow", "the program of Apache Airflow 3")

// airflow is an installation in a temporary directory. Only its API server listens, on loopback.
type airflow struct {
	*pipeline
	url, token string
	env        []string
}

func startAirflow(p *pipeline, command string) *airflow {
	home, address, password := p.TempDir(), loopback.Address(), rand.Text()
	a := &airflow{pipeline: p, url: "http://" + address}
	// The developer's own variables could lead to another Airflow's database.
	a.env = []string{
		"PATH=" + filepath.Dir(*airflowProgram) + ":" + os.Getenv("PATH"),
		"HOME=" + home,
		"PGPASSWORD=" + p.db.Password,
		"SCARF_ANALYTICS=false",
		"DO_NOT_TRACK=1",
		"AIRFLOW_HOME=" + home,
		"AIRFLOW__USAGE_DATA_COLLECTION__ENABLED=false",
		"AIRFLOW__API__BASE_URL=" + a.url,
		"AIRFLOW__CORE__LOAD_EXAMPLES=false",
		"AIRFLOW__CORE__PARALLELISM=1",
		"AIRFLOW__CORE__DAGS_ARE_PAUSED_AT_CREATION=false",
		"AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_PASSWORDS_FILE=" + home + "/passwords",
	}
	p.must(os.WriteFile(home+"/passwords", fmt.Appendf(nil, `{"admin": %q}`, password), 0o600))
	p.must(os.Mkdir(home+"/dags", 0o777))
	p.edit("dag.py", home+"/dags/nightly.py", "/opt/nightly ...", command, "minutes=5", "seconds=15")
	p.Log("Airflow ", p.output(a.cli("version")))
	p.output(a.cli("db", "migrate"))
	p.output(a.cli("dags", "reserialize"))

	host, port, err := net.SplitHostPort(address)
	p.must(err)
	a.serve("api-server", "--host", host, "--port", port)
	var login struct {
		Token string `json:"access_token"`
	}
	a.await("the API", func() bool {
		return a.call("POST", "/auth/token", map[string]any{"username": "admin", "password": password}, &login) == nil
	})
	a.token = login.Token
	a.serve("scheduler", "--skip-serve-logs") // the log server would listen on all addresses
	return a
}

func (a *airflow) cli(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(a.Context(), *airflowProgram, args...)
	cmd.Env = a.env
	return cmd
}

// serve starts a component that ends with the test, together with its children.
func (a *airflow) serve(args ...string) {
	var log bytes.Buffer
	cmd := a.cli(args...)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &log, &log, time.Minute
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	a.must(cmd.Start())
	a.Cleanup(func() {
		if err := cmd.Wait(); a.Failed() {
			a.Logf("%s: %v\n%s", cmd, err, &log)
		}
	})
}

func (a *airflow) call(method, path string, request map[string]any, response any) error {
	var body bytes.Buffer
	if request != nil {
		a.must(json.NewEncoder(&body).Encode(request))
	}
	ctx, cancel := context.WithTimeout(a.Context(), time.Minute)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, a.url+path, &body)
	a.must(err)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Authorization", "Bearer "+a.token)
	text, err := httpcall.Do(req)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, response)
}

func (a *airflow) await(what string, done func() bool) {
	a.Helper()
	for tick, late := time.Tick(time.Second), time.After(3*time.Minute); !done(); {
		select {
		case <-tick:
		case <-late:
			a.Fatalf("timed out waiting for %s", what)
		}
	}
}

const dagRuns = "/api/v2/dags/nightly/dagRuns"

// awaitTask waits until an attempt of a run whose name has a prefix is in a state, and returns the run's name.
func (a *airflow) awaitTask(prefix string, attempt int, state string) (run string) {
	a.Helper()
	a.await(prefix+" to be "+state, func() bool {
		var found struct {
			Tasks []struct {
				Run     string `json:"dag_run_id"`
				Attempt int    `json:"try_number"`
				State   string `json:"state"`
			} `json:"task_instances"`
		}
		a.must(a.call("GET", dagRuns+"/~/taskInstances", nil, &found))
		for _, task := range found.Tasks {
			if strings.HasPrefix(task.Run, prefix) && task.Attempt == attempt && task.State == state {
				run = task.Run
			}
		}
		return run != ""
	})
	a.Logf("%s, attempt %d: %s", run, attempt, state)
	return run
}

// trigger performs a run of the DAG, which must succeed at once.
func (a *airflow) trigger(run string, params map[string]string) {
	a.Helper()
	a.must(a.call("POST", dagRuns, map[string]any{"dag_run_id": run, "logical_date": nil, "conf": params}, new(any)))
	a.awaitTask(run, 1, "success")
}

func TestAirflow(t *testing.T) {
	p := newPipeline(t)
	program := p.build()
	p.arrive("monday.jsonl")

	// The first attempt fails between the commits of two outputs.
	p.sql("ALTER TABLE tickets ADD CONSTRAINT known CHECK (plan IS NOT NULL)")
	a := startAirflow(p, program+" "+strings.Join(p.args(), " "))
	monday := a.awaitTask("scheduled__", 1, "up_for_retry")
	p.expect("", "", "4", 4)
	p.sql("ALTER TABLE tickets DROP CONSTRAINT known")
	a.awaitTask(monday, 2, "success")
	p.expect("1:free:I:monday 2:pro:The:monday 3:How:monday", "1 2 2 3", "4", 4)

	const tuesday = `it's "tuesday"; $(echo) {{ ds }}` // neither the shell nor Jinja may interpret it
	p.arrive("tuesday.jsonl")
	p.run(tuesday, "")
	p.edit("tickets/monday.jsonl", p.dir+"/in/monday.jsonl", "How", "Corrected")
	a.trigger("redo_monday", map[string]string{"redo": monday})
	a.trigger("redo_tuesday", map[string]string{"redo": tuesday})
	p.expect("1:free:Thanks:tuesday 2:pro:The:monday 3:Corrected:monday 5:pro:Please:tuesday", "1 1 2 2 2 3 5", "4", 8)
	if got := p.runs(program, "list"); !slices.Equal(got, []string{monday, tuesday}) {
		t.Errorf("the runs are %q", got)
	}

	repaired := p.rows()
	p.cleanRun()
	p.hasRows(repaired)
}
