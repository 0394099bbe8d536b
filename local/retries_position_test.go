package local_test

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/local"
)

func TestBacklogInSteps(t *testing.T) {
	p := newPipeline(t, true, "lake", "table")
	p.add("c", "dddddddd", "e")
	for _, step := range []struct {
		config local.Config
		want   string
	}{
		{local.Config{MaxNewFiles: 2}, "a b"},
		{local.Config{MaxNewBytes: 5}, "a b c"},
		{local.Config{MaxNewBytes: 5}, "a b c dddddddd"},
		{local.Config{MaxNewFiles: 2}, "a b c dddddddd e"},
	} {
		p.run(step.config, "")
		p.expect(step.want)
	}
	p.onlyNew = false
	p.run(local.Config{MaxNewFiles: 2}, "are for jobs that read with the option OnlyNewFiles")
}

func TestCopiedInput(t *testing.T) {
	for _, output := range []string{"lake", "table"} {
		p := newPipeline(t, true, output)
		p.run(local.Config{}, "")
		was := p.in
		p.in = t.TempDir()
		p.add("a", "b", "c")
		p.stop(local.Config{}, "begins with the content of "+was)
		p.run(local.Config{Adopt: true}, "")
		p.add("d")
		p.run(local.Config{}, "")
		p.expect("a b c d")
	}
}

// TestInputMovesWithItsParent moves inputs whose files don't keep their names below the root.
func TestInputMovesWithItsParent(t *testing.T) {
	p, dir := newPipeline(t, true, "lake"), t.TempDir()
	if err := errors.Join(os.MkdirAll(dir+"/disk1/in", 0o700), os.Rename(p.in, dir+"/disk1/data"), os.Symlink("../data/a", dir+"/disk1/in/a")); err != nil {
		t.Fatal(err)
	}
	p.in = dir + "/disk1/in"
	p.run(local.Config{}, "")
	if err := os.Rename(dir+"/disk1", dir+"/disk2"); err != nil {
		t.Fatal(err)
	}
	p.in = dir + "/disk2/in"
	p.run(local.Config{}, "")
	p.expect("a")
	p.in = dir + "/disk2"
	p.run(local.Config{}, "")
	p.in = t.TempDir()
	p.add("new")
	p.run(local.Config{}, "")
	p.expect("a b new")
}

func TestDirectoryForEachDay(t *testing.T) {
	p, dir := newPipeline(t, true, "lake"), t.TempDir()
	for i, day := range []string{"2026/12/31/events", "2027/1/1/events", "2027/1/1/late", ""} {
		p.in = filepath.Join(dir, day)
		if err := os.MkdirAll(p.in, 0o700); err != nil {
			t.Fatal(err)
		}
		p.add("f" + strconv.Itoa(i))
		p.run(local.Config{}, "")
	}
	p.expect("f0 f1 f2 f3")
}

func TestLimitOfARetryWithAnotherPattern(t *testing.T) {
	p, config := newPipeline(t, true, "lake"), local.Config{RunID: monday, MaxNewFiles: 1}
	p.each = withBug
	p.run(config, errBug.Error())
	p.each, p.in = nil, p.in+"/*"
	p.run(config, "")
	p.expect("a")
}

func TestRebuildDoesNotSupersedeAnIncrementalRun(t *testing.T) {
	p := newPipeline(t, true, "lake")
	p.each = withBug
	p.run(named(monday), errBug.Error())
	rebuild := engine.NewJob("pipeline")
	textio.WriteWith(textio.Read(rebuild, p.in+"/a"), p.dir+"/lake", sink.Replace())
	if _, err := local.Run(t.Context(), rebuild, named("rebuild")); err != nil {
		t.Fatal(err)
	}
	p.each = nil
	p.stop(named(monday), "was part of the full load")
	p.run(local.Config{RunID: monday, Adopt: true}, "")
	p.expect("a b")
}

func TestFileChangesAfterAFullLoad(t *testing.T) {
	p := newPipeline(t, false, "lake")
	p.run(named(monday), "")
	if err := os.WriteFile(p.in+"/b", []byte("b\nmore\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p.onlyNew = true
	p.stop(named(tuesday), "--id "+monday+" --redo")
	p.run(local.Config{RunID: monday, Redo: true}, "")
	p.run(named(tuesday), "")
	p.expect("a b more")
}

func TestRunIsRepeatedForARemovedOutput(t *testing.T) {
	p := newPipeline(t, true, "lake", "table")
	p.run(named(monday), "")
	p.tables["table"] = newDatabase()
	p.stop(named(monday), "--redo")
	p.run(local.Config{RunID: monday, Redo: true}, "")
	p.run(named(monday), "")
	p.expect("a b")
}

// TestTwoKindsOfDoubt follows the advice for files that need different flags.
func TestTwoKindsOfDoubt(t *testing.T) {
	p := newPipeline(t, true, "lake")
	p.run(local.Config{}, "")
	t.Chdir(p.in)
	check := func(errs ...error) {
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	past := time.Unix(1, 0)
	check(os.Rename("a", "done"), os.Chtimes("done", past, past), os.WriteFile("b", []byte("new\n"), 0o600))
	p.stop(local.Config{}, "move some files away for that run")
	check(os.Rename("b", ".b"))
	p.run(local.Config{Adopt: true}, "")
	check(os.Rename(".b", "b"))
	p.run(local.Config{Reread: true}, "")
	p.expect("a b new")
}
