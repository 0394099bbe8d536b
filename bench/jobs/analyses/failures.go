package main

import (
	"iter"
	"regexp"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/parquetio"
)

type trouble struct {
	Affected int64 `fletch:"affected"`
}

// networkTrouble is query 1: how many steps mention a lost connection or a timeout?
func networkTrouble(in tables) engine.Dataset[trouble] {
	steps := read[struct{}](in, "steps", parquetio.Where("message", "contains", "connection reset", "timed out"))
	return engine.Summarize(steps, func(_ *struct{}, r *trouble) agg.Columns { return agg.Columns{agg.Count(&r.Affected)} })
}

type failure struct {
	ID      int64       `fletch:"step_id"`
	Day     engine.Date `fletch:"started_on"`
	Repo    string      `fletch:"repo"`
	Path    string      `fletch:"path"`
	Message string      `fletch:"message"`
}

// latestFailures is query 2: the third page of the latest failures on main branches.
func latestFailures(in tables) engine.Dataset[failure] {
	type step struct {
		ID                  int64     `fletch:"step_id"`
		Started             time.Time `fletch:"started_at"`
		Repo, Path, Message string
	}
	steps := read[step](in, "steps", parquetio.Where("status", "=", "failed"), parquetio.Where("branch", "=", "main"))
	latest := engine.TopN(steps, 150, engine.Desc(func(s step) time.Time { return s.Started }), engine.Desc(func(s step) int64 { return s.ID }))
	return engine.Map(engine.Skip(latest, 100), func(s step) failure { return failure{s.ID, engine.DateOf(s.Started), s.Repo, s.Path, s.Message} })
}

type testFile struct {
	Path     string `fletch:"path"`
	Crashes  int64  `fletch:"crashes"`
	Projects int64  `fletch:"projects"`
}

// crashingTests is query 3: which test files are most often ended by a signal, and in how many repositories?
func crashingTests(in tables) engine.Dataset[testFile] {
	type step struct{ Repo, Path string }
	steps := read[step](in, "steps",
		parquetio.Where("message", "if", regexp.MustCompile(`exit code 13[479]`).MatchString),
		parquetio.Where("path", "if", regexp.MustCompile(`(_test\.(go|py)|\.spec\.ts)$`).MatchString))
	files := engine.Summarize(steps, func(s *step, r *testFile) agg.Columns {
		return agg.Columns{agg.Key(&r.Path, &s.Path), agg.Count(&r.Crashes), agg.CountDistinct(&r.Projects, &s.Repo)}
	})
	return engine.TopN(files, 25, engine.Desc(func(r testFile) int64 { return r.Crashes }), engine.Asc(func(r testFile) string { return r.Path }))
}

type backlog struct {
	Repo       string `fletch:"repo"`
	Unresolved int64  `fletch:"unresolved"`
}

// unresolvedFailures is query 8: which repositories have the most failed steps that did not pass later for the same commit?
func unresolvedFailures(in tables) engine.Dataset[backlog] {
	type passed struct {
		Commit  string    `fletch:"commit_hash"`
		Started time.Time `fletch:"started_at"`
		Kind    string
	}
	type failed struct {
		Commit     string    `fletch:"commit_hash"`
		Started    time.Time `fletch:"started_at"`
		Kind, Repo string
	}
	failures := read[failed](in, "steps", parquetio.Where("status", "=", "failed"))
	passes := read[passed](in, "steps", parquetio.Where("status", "=", "passed"))
	open := engine.AntiJoinOn(failures, passes, func(f *failed, p *passed) engine.Match {
		return engine.Equal(&f.Commit, &p.Commit).And(engine.Equal(&f.Kind, &p.Kind)).And(engine.If(&f.Started, &p.Started, time.Time.Before))
	})
	repos := engine.Summarize(open, func(f *failed, r *backlog) agg.Columns {
		return agg.Columns{agg.Key(&r.Repo, &f.Repo), agg.Count(&r.Unresolved)}
	})
	return engine.TopN(repos, 100, engine.Desc(func(r backlog) int64 { return r.Unresolved }), engine.Asc(func(r backlog) string { return r.Repo }))
}

type testRun struct {
	ID           int64     `fletch:"step_id"`
	Started      time.Time `fletch:"started_at"`
	Repo, Status string
}

type stability struct {
	Repo   string `fletch:"repo"`
	Runs   int64  `fletch:"runs"`
	Breaks int64  `fletch:"breaks"`
}

// brokenMain is query 10: where do the tests of the main branch most often go from passing to failing?
func brokenMain(in tables) engine.Dataset[stability] {
	runs := read[testRun](in, "steps",
		parquetio.Where("kind", "=", "test"), parquetio.Where("branch", "=", "main"), parquetio.Where("status", "=", "passed", "failed"))
	repos := engine.GroupSorted(engine.KeyBy(runs, func(t testRun) string { return t.Repo }), countBreaks,
		engine.Asc(func(t testRun) time.Time { return t.Started }), engine.Asc(func(t testRun) int64 { return t.ID }))
	return engine.TopN(repos, 50, engine.Desc(func(r stability) int64 { return r.Breaks }), engine.Asc(func(r stability) string { return r.Repo }))
}

func countBreaks(repo string, runs iter.Seq[testRun]) iter.Seq[stability] {
	return func(yield func(stability) bool) {
		result, previous := stability{Repo: repo}, ""
		for run := range runs {
			result.Runs++
			if run.Status == "failed" && previous == "passed" {
				result.Breaks++
			}
			previous = run.Status
		}
		yield(result)
	}
}
