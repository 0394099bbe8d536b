package local_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/textio"
	"fletch/internal/base/diag/faulttest"
	"fletch/local"
	"fletch/report"
)

// stamped is a job whose output is named after its time.
type stamped struct {
	t      *testing.T
	dir    string
	layout string
	err    error // of its task
	since  int   // the first year in which it can be declared
}

func newStamped(t *testing.T) *stamped {
	return &stamped{t: t, dir: t.TempDir(), layout: "/2006/01-02"}
}

func (s *stamped) declare([]string) (*engine.Job, error) {
	job := engine.NewJob("stamped")
	if job.Submitted().Year() < s.since {
		return nil, errors.New("the file of that day is missing")
	}
	lines := pass(engine.FromSlice(job, []string{"a"}), func(string) error { return s.err })
	textio.Write(lines, s.dir+job.Submitted().Format(s.layout))
	return job, nil
}

func (s *stamped) try(year int, config local.Config) (report.Job, error) {
	job, err := engine.DeclareAt(s.declare, nil, time.Date(year, 12, 31, 0, 0, 0, 0, time.UTC))
	if err != nil {
		return report.Job{}, err
	}
	return local.Run(s.t.Context(), job, config)
}

// succeed runs the job, and checks which years have an output afterwards.
func (s *stamped) succeed(year int, config local.Config, want ...string) report.Job {
	s.t.Helper()
	done, err := s.try(year, config)
	years, _ := filepath.Glob(s.dir + "/*/*/_SUCCESS")
	for i := range years {
		years[i] = filepath.Base(filepath.Join(years[i], "../.."))
	}
	if err != nil || !slices.Equal(years, want) {
		s.t.Errorf("the try of %d leaves the outputs %v, want %v: %v", year, years, want, err)
	}
	return done
}

func (s *stamped) fail(year int, config local.Config) {
	s.t.Helper()
	s.err = errBug
	if _, err := s.try(year, config); !errors.Is(err, errBug) {
		s.t.Fatal(err)
	}
	s.err = nil
}

// removeTimes removes the file of times from a directory, and returns its path.
func (s *stamped) removeTimes(dir string) string {
	s.t.Helper()
	files, _ := filepath.Glob(dir + "/.fletch-times.*")
	if len(files) != 1 || os.Remove(files[0]) != nil {
		s.t.Fatalf("the files of times are %v", files)
	}
	return files[0]
}

func TestStampedRetries(t *testing.T) {
	for _, checkpoints := range []string{"", t.TempDir()} {
		s, config := newStamped(t), local.Config{RunID: "first", Checkpoints: checkpoints}
		s.fail(2020, config)
		if done := s.succeed(2021, config, "2020"); !strings.Contains(strings.Join(done.Warnings, " "), "resumes") {
			t.Errorf("the retry has not found the run's record: %q", done.Warnings)
		}
		s.succeed(2022, local.Config{RunID: "second", Checkpoints: checkpoints}, "2020", "2022")
		s.succeed(2023, config, "2020", "2022")
	}
}

func TestStampedWithConstantName(t *testing.T) {
	s, config := newStamped(t), local.Config{RunID: "nightly"}
	if got := s.succeed(2020, config, "2020").Warnings; len(got) > 0 {
		t.Errorf("the first try warns %q", got)
	}
	got := s.succeed(2021, config, "2020").Warnings
	if len(got) != 1 || !strings.Contains(got[0], "2020-12-31T00:00:00Z") || !strings.Contains(got[0], "a new --id") {
		t.Errorf("the second try warns %q", got)
	}
	s.succeed(2021, local.Config{RunID: "another"}, "2020", "2021")
}

func TestStampedFirstTriesRace(t *testing.T) {
	s := newStamped(t)
	var tries sync.WaitGroup
	for year := 2020; year < 2024; year++ {
		tries.Go(func() { s.try(year, local.Config{RunID: "first", Lease: time.Second}) }) // some may lose the race
	}
	tries.Wait()
	if years, _ := filepath.Glob(s.dir + "/2*"); len(years) != 1 {
		t.Errorf("the tries have written to %v", years)
	}
}

// TestStampedRunWithoutStoredTime continues a run of which only the record has the time.
func TestStampedRunWithoutStoredTime(t *testing.T) {
	s, config := newStamped(t), local.Config{RunID: "first", Checkpoints: t.TempDir()}
	s.fail(2020, config)
	s.removeTimes(config.Checkpoints)
	s.succeed(2021, config, "2020")
	s.succeed(2022, config, "2020")
}

func TestStampedWithUnusableTimes(t *testing.T) {
	s, config := newStamped(t), local.Config{RunID: "first"}
	s.fail(2020, config)
	for _, text := range []string{"{", `{"format":3}`, `{"format":1,"runs":[{}]}`} {
		if err := os.WriteFile(s.removeTimes(s.dir), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := s.try(2021, config)
		faulttest.Want(t, err, fault.Permanent, "fletch runs abandon, without --id")
	}
	job, err := engine.Declare(s.declare, nil)
	if err == nil {
		_, err = local.Abandon(t.Context(), job, local.Config{}, func(string) bool { return true })
	}
	if err != nil {
		t.Fatal(err)
	}
	s.succeed(2022, local.Config{RunID: "second"}, "2022")
}

func TestFixedPathStoresNoTime(t *testing.T) {
	s := newStamped(t)
	s.layout = "/fixed/out"
	done := s.succeed(2020, local.Config{RunID: "first"}, "fixed")
	if files, _ := filepath.Glob(s.dir + "/fixed/.*"); len(files)+len(done.Warnings) > 0 {
		t.Errorf("the job leaves %v, and warns %q", files, done.Warnings)
	}
}

// stop checks that a try stops with some advice, and has written nothing.
func (s *stamped) stop(err error, advice string) {
	s.t.Helper()
	faulttest.Want(s.t, err, fault.Permanent, advice)
	if files, _ := filepath.Glob(s.dir + "/*"); !fault.IsStop(err) || len(files) > 0 {
		s.t.Errorf("the job leaves %v: %v", files, err)
	}
}

func TestStampedWithoutDeclare(t *testing.T) {
	s := newStamped(t)
	job, _ := s.declare(nil)
	_, err := local.Run(t.Context(), job, local.Config{RunID: "first"})
	s.stop(err, "engine.Declare")
}

func TestStampedThatFailsAtOtherTimes(t *testing.T) {
	s, config := newStamped(t), local.Config{RunID: "first"}
	s.since = 2020
	_, err := s.try(2020, config)
	s.stop(err, "--checkpoints")
	job, _ := engine.DeclareAt(s.declare, nil, time.Date(2020, 12, 31, 0, 0, 0, 0, time.UTC))
	if _, err := local.Runs(t.Context(), job, config); err != nil {
		t.Errorf("the runs can't be listed: %v", err)
	}
	config.Checkpoints = t.TempDir()
	s.fail(2020, config)
	s.succeed(2021, config, "2020")
	s.succeed(2022, config, "2020")
}

func TestStampedWithNoPlaceForTimes(t *testing.T) {
	s, config := newStamped(t), local.Config{RunID: "first", Checkpoints: filepath.Join(t.TempDir(), "file")}
	if err := os.WriteFile(config.Checkpoints, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := s.try(2020, config)
	s.stop(err, "a writable directory")
	config.Checkpoints = t.TempDir()
	s.succeed(2020, config, "2020")
	s.succeed(2021, config, "2020")
}

func TestStampedJobKeepsItsVariables(t *testing.T) {
	s, now := newStamped(t), time.Now()
	var seen time.Time
	job, _ := engine.DeclareAt(func([]string) (*engine.Job, error) {
		job, err := s.declare(nil)
		seen = job.Submitted()
		return job, err
	}, nil, now)
	if _, err := local.Run(t.Context(), job, local.Config{RunID: "first"}); err != nil || !seen.Equal(now) {
		t.Errorf("the variable has %v, want %v: %v", seen, now, err)
	}
}
