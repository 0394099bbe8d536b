package local_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/sink"
	option "fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

// chain runs jobs that copy lines from one directory to the next.
type chain struct {
	t   *testing.T
	dir string
}

// play runs steps of the form "VERB FROM TO...", and returns the error of the last. Other verbs than those below name
// an incremental job.
func (c chain) play(steps string) (err error) {
	for step := range strings.SplitSeq(steps, ";") {
		if err != nil {
			c.t.Fatalf("before %s: %v", step, err)
		}
		words := strings.Fields(step)
		for i := 1; i < len(words); i++ {
			words[i] = filepath.Join(c.dir, words[i])
		}
		err = c.step(words[0], words[1], words[2:])
	}
	return err
}

func (c chain) step(verb, from string, to []string) error {
	job, config := engine.NewJob(verb), local.Config{Parallelism: 1}
	switch verb {
	case "arrive":
		return os.WriteFile(from, []byte(filepath.Base(from)+"\n"), 0o600)
	case "remove":
		return os.RemoveAll(from)
	case "move":
		return os.Rename(from, to[0])
	case "link":
		return os.Link(from, to[0])
	case "copy":
		return os.CopyFS(to[0], os.DirFS(from))
	case "compact":
		textio.WriteWith(textio.Read(job, from), from, sink.Replace(), sink.CopyOf(from))
	case "replace":
		textio.WriteWith(textio.Read(job, from), to[0], sink.Replace())
	case "load", "load2", "load3", "load4":
		job = engine.NewJob("A")
		textio.WriteWith(textio.Read(job, from), to[0], sink.Append())
		config.RunID = verb
	default:
		lines := textio.ReadWith(job, from, option.OnlyNewFiles())
		for i, dir := range to {
			own := engine.Map(lines, func(line string) string { return line + strings.Repeat("'", i) })
			textio.WriteWith(own, dir, sink.Append())
		}
	}
	_, err := local.Run(c.t.Context(), job, config)
	return err
}

func TestChainsOfJobs(t *testing.T) {
	const (
		loaded  = "arrive in/x; A in a; arrive in/y; A in a;"
		nightly = "arrive in/x; A in a; B a b; C b out; arrive in/y; A in a; B a b; C b out;"
		rebuilt = "rebuilt or restored"
	)
	for name, test := range map[string]struct{ steps, stop, lines string }{
		"two outputs rebuilt":        {nightly + "remove a; remove b; A in a; B a b; C b out", rebuilt, "x y"},
		"rebuilt by a full load":     {nightly + "remove a; remove b; load in a; B a b; C b out", rebuilt, "x y"},
		"rebuilt from a compaction":  {nightly + "compact a; remove b; B a b; C b out", rebuilt, "x y"},
		"rebuilt elsewhere":          {loaded + "B a out; A in new; B new out", rebuilt, "x y"},
		"replaced without a name":    {loaded + "B a out; replace in a; B a out", rebuilt, "x y"},
		"moved and compacted":        {loaded + "B a out; move a new; compact new; B new out", "", "x y"},
		"compacted after a load":     {loaded + "load a out; arrive in/z; A in a; compact a; B a out", "only some", "x y"},
		"another output of that run": {"arrive in/x; A in a other; B a out; B other out", "", "x x'"},
		"a compaction is undone": {
			loaded + "copy a old; compact a; B a out; remove a; move old a; B a out", rebuilt, "x y",
		},
		"a directory for each day": {
			"arrive in/x; A in day1; B day1 out; arrive in/y; A in day2; B day2 out", "", "x x y",
		},
		"full loads rebuilt under another name": {
			"arrive in/x; load in/x a; arrive in/y; load2 in/y a; B a out; remove a; load3 in a; B a out", rebuilt, "x y",
		},
		"full loads that share files": {
			"arrive in/x; load in a; arrive in/y; load2 in a; B a out; remove a;" +
				"arrive in/z; load3 in a; B a out; remove a; load4 in a; B a out", "", "x x x x y y y z z",
		},
		"the same file each day, with its time": {
			"copy in day1; copy in day2; arrive day1/x; A day1 out; link day1/x day2/x; A day2 out", "", "x x",
		},
		"emptied on purpose": {
			nightly + "remove in/x; remove in/y; remove a; remove b; arrive in/z; A in a; B a b; C b out", "", "x y z",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := chain{t, t.TempDir()}
			if err := os.Mkdir(c.dir+"/in", 0o700); err != nil {
				t.Fatal(err)
			}
			err := c.play(test.steps)
			if (err == nil) != (test.stop == "") || err != nil && !strings.Contains(err.Error(), test.stop) {
				t.Errorf("the error is %v, want %q", err, test.stop)
			}
			(&pipeline{t: t, dir: c.dir, outputs: []string{"out"}}).expect(test.lines)
		})
	}
}
