package upload

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
	"fletch/internal/cluster/submit/describe"
	"fletch/internal/driver/rerun"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "executor" { // this program describes the job as well
		job := func([]string) (*engine.Job, error) {
			j := engine.NewJob("copy")
			textio.Write(textio.Read(j, "/in"), "/out")
			return j, nil
		}
		load := func(string, string, []string) (func([]string) (*engine.Job, error), error) { return job, nil }
		if err := describe.Answer(os.NewFile(3, "answer"), load, "", "", nil); err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
		return
	}
	goleak.VerifyTestMain(m)
}

// counter is a cluster that counts its uploads.
type counter struct{ atomic.Int32 }

func (c *counter) HasPlugin(context.Context, string) (bool, error)  { return false, nil }
func (c *counter) PutPlugin(context.Context, string, string) error  { c.Add(1); return nil }
func (c *counter) GivePlugin(context.Context, string, string) error { c.Add(1); return nil }

func anySum() (string, error) { return "program", nil }

// TestUploadIsRepeated has masters that remove the plugin before the job is submitted.
func TestUploadIsRepeated(t *testing.T) {
	plugin := filepath.Join(t.TempDir(), "job.so")
	if err := os.WriteFile(plugin, []byte("a plugin"), 0o600); err != nil {
		t.Fatal(err)
	}
	gone := &api.NotFound{What: "plugin"}
	for losses, want := range []struct {
		uploads int32
		err     error
	}{{2, nil}, {4, nil}, {4, gone}} {
		var cluster counter
		command := Command{Cluster: &cluster, Program: "/proc/self/exe", Config: describe.Config{Executable: "/proc/self/exe", Path: plugin}, Known: Known{Final: true, ProgramSum: anySum}}
		command.Add = func(string, Job) error {
			if losses--; losses >= 0 {
				return gone
			}
			return nil
		}
		if _, err := command.Submit(t.Context()); !errors.Is(err, want.err) || cluster.Load() != want.uploads {
			t.Errorf("%d uploads and error %v, want %+v", cluster.Load(), err, want)
		}
	}
}

// TestRepairJoinsNoJob meets a try of its run, which may have the code that the repair is to replace.
func TestRepairJoinsNoJob(t *testing.T) {
	plugin := filepath.Join(t.TempDir(), "job.so")
	if err := os.WriteFile(plugin, []byte("a plugin"), 0o600); err != nil {
		t.Fatal(err)
	}
	for repairs, want := range map[bool]string{false: "running", true: "own"} {
		var busy error = &plan.BusyError{Job: "running", Same: true}
		command := Command{
			Cluster: &counter{},
			Config:  describe.Config{Path: plugin},
			Known:   Known{Final: true, ProgramSum: anySum},
			ID:      "own",
			Repairs: repairs,
			Add:     func(string, Job) error { return busy },
			Join:    func(string) bool { return true },
			Runs:    rerun.Command{Waiting: func(string) { busy = nil }},
		}
		if id, err := command.Submit(t.Context()); err != nil || id != want {
			t.Errorf("the command follows job %s, want %s: %v", id, want, err)
		}
	}
}

// store is a cluster that keeps the plugins that it is given.
type store struct {
	plugins map[string]string // by SHA-256
	given   int
	asked   func() // is called by HasPlugin
}

func (s *store) PutPlugin(context.Context, string, string) error { return nil }

func (s *store) HasPlugin(_ context.Context, sum string) (bool, error) {
	s.asked()
	return s.plugins[sum] != "", nil
}

func (s *store) GivePlugin(_ context.Context, path, sum string) error {
	text, err := os.ReadFile(path)
	s.plugins[sum] = string(text)
	s.given++
	return err
}

// TestPackedFile copies the plugin out of its file only if the cluster lacks it, and submits no file that is damaged or is replaced meanwhile.
func TestPackedFile(t *testing.T) {
	dir, temp := t.TempDir(), t.TempDir()
	t.Setenv("TMPDIR", temp)
	file := filepath.Join(dir, "job.so")
	build := func() {
		var packed bytes.Buffer
		part := filepath.Join(dir, "part")
		err := errors.Join(os.WriteFile(part, []byte("a plugin"), 0o600), plugins.Pack(&packed, part, part))
		if err := errors.Join(err, os.WriteFile(part, packed.Bytes(), 0o600), os.Rename(part, file)); err != nil {
			t.Error(err)
		}
	}
	build()
	cluster, submitted := &store{plugins: map[string]string{}, asked: func() {}}, 0
	known := Known{ProgramSum: anySum, PluginSum: func(string) (string, error) { return fmt.Sprintf("%x", sha256.Sum256([]byte("a plugin"))), nil }}
	submit := func() error {
		command := Command{Cluster: cluster, Program: "/proc/self/exe", Config: describe.Config{Executable: "/proc/self/exe", Path: file}, Known: known}
		command.Add = func(_ string, job Job) error {
			if submitted++; job.Plugin != fmt.Sprintf("%x", sha256.Sum256([]byte("a plugin"))) || cluster.plugins[job.Plugin] != "a plugin" {
				t.Errorf("the job names plugin %s, and the cluster has %q", job.Plugin, cluster.plugins)
			}
			return nil
		}
		_, err := command.Submit(t.Context())
		return err
	}
	if err := errors.Join(submit(), submit()); err != nil || cluster.given != 1 {
		t.Errorf("%d uploads: %v", cluster.given, err)
	}
	cluster.asked = build
	if err := submit(); err == nil || !strings.Contains(err.Error(), "changed while") || submitted != 2 {
		t.Errorf("%d submissions: %v", submitted, err)
	}
	known.PluginSum = func(string) (string, error) { return "", plugins.ErrDamaged }
	if err := submit(); !errors.Is(err, plugins.ErrDamaged) || submitted != 2 {
		t.Errorf("%d submissions with a damaged plugin: %v", submitted, err)
	}
	if left, err := os.ReadDir(temp); err != nil || len(left) > 0 {
		t.Errorf("%v are left: %v", left, err)
	}
}

func TestJobIsDescribedOnlyWithOtherTimes(t *testing.T) {
	for usesTime, want := range map[bool]int{false: 1, true: 2} { // for the earlier try, and for the probe
		at := func(submitted int64) *describe.Description {
			return &describe.Description{Graph: &plan.Graph{Submitted: submitted}, UsesTime: usesTime}
		}
		calls := 0
		job := described{own: at(9), now: at(9), describe: func(submitted int64) (*describe.Description, error) {
			calls++
			return at(submitted), nil
		}}
		results := []error{&plan.ResumeError{Submitted: 7}, &plan.BusyError{}, nil}
		var times []int64
		err := rerun.Run(t.Context(), rerun.Command{RunID: "monday"}, job, func(d described, _ plan.RunSpec) error {
			times = append(times, d.now.Graph.Submitted)
			return results[len(times)-1]
		})
		if err != nil || calls != want || !slices.Equal(times, []int64{9, 7, 9}) {
			t.Errorf("uses its time: %t, described %d times, tried at %v: %v", usesTime, calls, times, err)
		}
	}
}
