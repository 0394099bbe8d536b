//go:build integration

package masters

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"fletch/client"
	"fletch/report"
	"fletch/test/harness"
)

// answers is what a master says about its state, with a line for each value in its JSON. A later version may add lines.
type answers []string

// transient matches what depends on the moment of the question, or on the version that answers it.
var transient = regexp.MustCompile(`\.(advice|holdings|running_jobs|waiting_jobs|upload_bytes)\b`)

// add adds a sequence of JSON values.
func (a *answers) add(t *testing.T, question, text string) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	for i := 0; decoder.More(); i++ {
		var value any
		harness.Must(t, decoder.Decode(&value))
		a.addValue(fmt.Sprintf("%s: %d", question, i), value)
	}
}

func (a *answers) addValue(path string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for name, field := range value {
			a.addValue(path+"."+name, field)
		}
	case []any:
		for i, element := range value {
			a.addValue(fmt.Sprintf("%s[%d]", path, i), element)
		}
	default:
		if !transient.MatchString(path) {
			*a = append(*a, fmt.Sprintf("%s = %q", path, fmt.Sprint(value)))
		}
	}
}

func (a *answers) ask(t *testing.T, c *harness.Cluster, command ...string) {
	a.add(t, strings.Join(command, " "), c.Run(t, 0, append(command, "--json")...).Stdout)
}

// jobsOf returns the IDs of the fixture's jobs.
func jobsOf(t *testing.T, c *harness.Cluster) (ended []string, unfinished string) {
	id, err := os.ReadFile(unfinishedFile)
	harness.Must(t, err)
	jobs, _, err := dial(t, c).Jobs(t.Context(), 100)
	harness.Must(t, err)
	for _, j := range jobs {
		if j.ID != string(id) {
			ended = append(ended, j.ID)
		}
	}
	return ended, string(id)
}

func dial(t *testing.T, c *harness.Cluster) *client.Client {
	t.Setenv("FLETCH_SECRET", here(t, secretFile))
	master, err := client.Dial(t.Context(), []string{c.Addresses()})
	harness.Must(t, err)
	t.Cleanup(func() { harness.Must(t, master.Close()) })
	return master
}

// backedUpAnswers returns the ended jobs and the quotas.
func backedUpAnswers(t *testing.T, c *harness.Cluster, ended []string) (a answers) {
	for _, id := range ended {
		a.ask(t, c, "job", "status", id)
	}
	var users []struct {
		Name  string
		Quota json.RawMessage
	}
	harness.Must(t, json.Unmarshal([]byte(c.Run(t, 0, "user", "list", "--json").Stdout), &users))
	for _, u := range users {
		if u.Name == "ann" || u.Name == "*" { // the others are listed only while they have jobs or uploads
			a.add(t, "quota of "+u.Name, string(u.Quota))
		}
	}
	return a
}

var logLine = regexp.MustCompile(`(?m)^{"event":"log".*$`)

// directoryAnswers returns the tokens, the audit log, the journals, and the state of the unfinished job.
func directoryAnswers(t *testing.T, c *harness.Cluster, ended []string, unfinished string) (a answers) {
	a.ask(t, c, "token", "list")
	a.ask(t, c, "master", "audit")
	master := dial(t, c)
	for _, id := range append(slices.Clone(ended), unfinished) {
		lines, err := master.Journal(t.Context(), id)
		harness.Must(t, err)
		if id == unfinished { // the workers have its log
			lines = logLine.ReplaceAll(lines, nil)
		}
		a.add(t, "journal of "+id, string(lines))
	}
	j := c.Job(t, unfinished)
	hadEnded := client.Ended(j.State) && !needsRebuild(j)
	return append(a, fmt.Sprintf("the unfinished job has ended: %t, and has %d tasks", hadEnded, j.Stages[0].Tasks))
}

// needsRebuild reports whether the leader has found a job running, and failed it because of its protocol.
func needsRebuild(j report.Job) bool {
	return j.State == report.Failed && strings.Contains(j.Error, "rebuild the job")
}

func writeAnswers(t *testing.T, file string, a answers) {
	slices.Sort(a)
	harness.Must(t, os.WriteFile(file, []byte(strings.Join(a, "\n")), 0o600))
}

// wantAnswers checks that all the release's answers are among today's.
func wantAnswers(t *testing.T, file string, have answers) {
	t.Helper()
	text, err := os.ReadFile(file)
	harness.Must(t, err)
	for want := range strings.SplitSeq(string(text), "\n") {
		if !slices.Contains(have, want) {
			t.Errorf("the master no longer says: %s", want)
		}
	}
}
