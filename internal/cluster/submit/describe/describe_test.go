package describe

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

// answerFD is the descriptor on which the child answers: the first one of ExtraFiles.
const answerFD = 3

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "executor" {
		os.Exit(child(os.Args[2:]))
	}
	// With the race detector each child would wait for a second at its end.
	if err := os.Setenv("GORACE", "atexit_sleep_ms=0"); err != nil {
		panic(err)
	}
	goleak.VerifyTestMain(m)
}

// testTimeout is how long a test waits for something that must happen.
const testTimeout = 2 * time.Minute

func counts(args []string) (*engine.Job, error) {
	job := engine.NewJob("counts")
	csvio.Write(engine.Count(engine.FlatMap(textio.Read(job, args[0]), strings.FieldsSeq)), args[1])
	return job, nil
}

// child is this program as the child of Job. It knows the plugins named in jobs.
func child(args []string) int {
	flags := flag.NewFlagSet("child", flag.ExitOnError)
	sha := flags.String("sha256", "", "")
	if args[0] != "describe" || flags.Parse(args[1:]) != nil || flags.Arg(1) != "--" {
		return 100
	}
	p := func(path, sha256 string, _ []string) (func([]string) (*engine.Job, error), error) {
		switch {
		case sha256 == "bad":
			return nil, fault.WithClass(fault.Permanent, errors.New("the plugin has another digest"))
		case path == "missing":
			return nil, fault.WithClass(fault.Permanent, errors.New("it has no function Job"))
		case path == "init exits":
			os.Exit(7)
		}
		return jobs[path], nil
	}
	unix.CloseOnExec(answerFD)
	switch flags.Arg(0) {
	case "old program":
		return answerAsOldProgram()
	case "old submitter":
		os.Unsetenv(protocolEnv)
	}
	if err := Answer(os.NewFile(answerFD, "answer"), p, flags.Arg(0), *sha, flags.Args()[2:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 102
	}
	return 0
}

// answerAsOldProgram describes a job as a program of the previous protocol does.
func answerAsOldProgram() int {
	job, _ := counts([]string{"/in", "/out"})
	graph, _ := job.Submission()
	w := os.NewFile(answerFD, "answer")
	writePart(w, partOpened, &api.Opened{Protocol: api.Protocol - 1})
	writePart(w, partGraph, api.GraphOf(graph))
	return 0
}

var jobs = map[string]func(args []string) (*engine.Job, error){
	"counts": counts,
	"dated": func(args []string) (*engine.Job, error) {
		job, err := counts(args)
		job.Submitted()
		return job, err
	},
	"usage": func(args []string) (*engine.Job, error) {
		flags := flag.NewFlagSet("usage", flag.ContinueOnError)
		flags.String("input", "", "what to `read`")
		return nil, flags.Parse(args)
	},
	"loud": func(args []string) (*engine.Job, error) {
		fmt.Println("on stdout")
		fmt.Fprintln(os.Stderr, "on stderr")
		for range 3 << 10 {
			fmt.Println(strings.Repeat("x", 1023))
		}
		return counts(args)
	},
	"mistaken": func([]string) (*engine.Job, error) {
		job := engine.NewJob("mistaken")
		csvio.Write(engine.Range(job, 9, 1), "out")
		return job, nil
	},
	"credentials": func([]string) (*engine.Job, error) {
		return nil, fmt.Errorf("key %q, token %q", os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SESSION_TOKEN"))
	},
	"verified": func([]string) (*engine.Job, error) {
		version, fits := Verified()
		return nil, fmt.Errorf("verified %q, fits %t", version, fits)
	},
	"panics":  func([]string) (*engine.Job, error) { panic("out of luck") },
	"goexit":  func([]string) (*engine.Job, error) { new(testing.T).FailNow(); return nil, nil },
	"nothing": func([]string) (*engine.Job, error) { return nil, nil },
	"exits":   func([]string) (*engine.Job, error) { os.Exit(3); return nil, nil },
	"leaves":  func([]string) (*engine.Job, error) { os.Exit(0); return nil, nil },
	"crashes": func([]string) (*engine.Job, error) {
		go func() { panic("apart") }()
		select {}
	},
	"killed": func([]string) (*engine.Job, error) {
		syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {}
	},
	"terminated": func([]string) (*engine.Job, error) {
		syscall.Kill(os.Getpid(), syscall.SIGTERM)
		select {}
	},
	"hangs": func(args []string) (*engine.Job, error) {
		if len(args) > 0 {
			if err := os.WriteFile(args[0], []byte(strconv.Itoa(os.Getpid())), 0o600); err != nil {
				return nil, err
			}
		}
		time.Sleep(time.Hour)
		return nil, nil
	},
	"hoards": func([]string) (*engine.Job, error) {
		var machine unix.Sysinfo_t
		if err := unix.Sysinfo(&machine); err != nil {
			return nil, err
		}
		hoard := make([]byte, max(machine.Totalram*3/5, 2<<30))
		return nil, fmt.Errorf("there was room for %d bytes", len(hoard))
	},
	"garbage": func([]string) (*engine.Job, error) {
		if _, err := unix.Write(answerFD, []byte("what is this")); err != nil {
			return nil, err
		}
		return nil, errors.New("an error")
	},
	// It starts a process that holds the pipes for a long time, and prints its process ID.
	"spawns": func(args []string) (*engine.Job, error) {
		cmd := exec.Command("sleep", "1000")
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		if err := cmd.Start(); err != nil {
			return nil, err
		}
		if err := os.WriteFile(args[2], []byte(strconv.Itoa(cmd.Process.Pid)), 0o600); err != nil {
			return nil, err
		}
		return counts(args)
	},
}

func describes(t *testing.T, plugin string, args ...string) (graph *plan.Graph, printed string, err error) {
	t.Helper()
	var out bytes.Buffer
	described, err := Job(t.Context(), Config{Path: plugin, Args: args, Stderr: &out, Timeout: testTimeout, linger: testTimeout})
	if err != nil {
		return nil, out.String(), err
	}
	return described.Graph, out.String(), nil
}

// TestDescribe asks for a graph and checks that its paths are absolute.
func TestDescribe(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	graph, printed, err := describes(t, "counts", "*.txt", "out")
	if err != nil {
		t.Fatal(err)
	}
	if in, out := graph.Nodes[0].Source.Patterns[0], graph.Nodes[len(graph.Nodes)-1].Sink.Path; in != dir+"/*.txt" || out != dir+"/out" {
		t.Errorf("it reads %s and writes %s", in, out)
	}
	if printed != "" {
		t.Errorf("it printed %q", printed)
	}
	job, err := counts([]string{"elsewhere", "elsewhere too"})
	if err != nil {
		t.Fatal(err)
	}
	want, err := job.Graph()
	if err != nil {
		t.Fatal(err)
	}
	if err := plan.Diff(want, graph); err != nil {
		t.Error(err)
	}
}

// TestDescribeFailures makes the job's code fail in each possible way.
func TestDescribeFailures(t *testing.T) {
	for _, c := range []struct {
		plugin, sha string
		class       fault.Class
		want        string
	}{
		{"missing", "", fault.Permanent, "it has no function Job"},
		{"counts", "bad", fault.Permanent, "another digest"},
		{"mistaken", "", fault.Permanent, "the range from 9 to 1 is not one"},
		{"init exits", "", fault.User, "the loading of the plugin, which runs its init functions, ended its process with exit code 7"},
		{"panics", "", fault.User, "Job: panic: out of luck"},
		{"goexit", "", fault.User, "runtime.Goexit"},
		{"nothing", "", fault.User, "neither a job nor an error"},
		{"exits", "", fault.User, "the function Job ended its process with exit code 3: return an error instead"},
		{"leaves", "", fault.User, "the function Job ended its process with exit code 0"},
		{"crashes", "", fault.User, "exit code 2: it crashed (see above)"},
		{"killed", "", fault.User, "was killed, probably because memory ran out"},
		{"terminated", "", fault.User, "a signal ended its process (terminated)"},
		{"hoards", "", fault.User, "ended its process with exit code"}, // the race detector uses another code
		{"garbage", "", fault.User, "returned an invalid answer"},
	} {
		t.Run(c.plugin+c.sha, func(t *testing.T) {
			var out bytes.Buffer
			described, err := Job(t.Context(), Config{Path: c.plugin, SHA256: c.sha, Args: []string{"a", "b"}, Stderr: &out, Timeout: testTimeout, linger: testTimeout})
			if described != nil || err == nil || !strings.Contains(err.Error(), c.want) || fault.ClassOf(err) != c.class {
				t.Errorf("the error is %v of class %v, want %v: %s", err, fault.ClassOf(err), c.class, c.want)
			}
			if c.plugin == "panics" {
				framed, ok := errors.AsType[interface {
					error
					Frames() string
				}](err)
				if !ok || !strings.Contains(framed.Frames(), "describe_test.go") {
					t.Errorf("no frames in %v", err)
				}
			}
			if (c.plugin == "crashes" || c.plugin == "hoards") && out.Len() == 0 {
				t.Error("what Go says is missing")
			}
		})
	}
}

// TestDescribeUsage gives wrong arguments, and asks for help.
func TestOwnCredentials(t *testing.T) {
	t.Setenv("AWS_SESSION_TOKEN", "of the shell")
	_, err := Job(t.Context(), Config{Path: "credentials", Env: []string{"AWS_ACCESS_KEY_ID=own"}, Timeout: testTimeout})
	if err == nil || !strings.Contains(err.Error(), `key "own", token ""`) {
		t.Error(err)
	}
}

func TestDescribeUsage(t *testing.T) {
	_, printed, err := describes(t, "usage", "--output", "x")
	var usage *UsageError
	if !errors.As(err, &usage) || !strings.Contains(err.Error(), "flag provided but not defined: -output") || !strings.Contains(printed, "-input read") {
		t.Errorf("a wrong flag gives %v, it printed %q", err, printed)
	}
	_, printed, err = describes(t, "usage", "--help")
	if !errors.Is(err, flag.ErrHelp) || !strings.Contains(printed, "-input read") {
		t.Errorf("help gives %v, it printed %q", err, printed)
	}
}

// TestDescribePrints checks that the job's output is passed on, up to the limit.
func TestDescribePrints(t *testing.T) {
	_, printed, err := describes(t, "loud", "a", "b")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(printed, "on stdout\non stderr\nxxx") || !strings.HasSuffix(printed, "(the rest is left out after 1048576 bytes)\n") ||
		len(printed) > printedBytes+100 {
		t.Errorf("%d bytes are passed on: %.40q ... %q", len(printed), printed, printed[max(0, len(printed)-80):])
	}
}

// TestDescribeEnds checks that no process is left behind by a function that hangs, a caller that gives up, or a
// function that starts other processes.
func TestDescribeEnds(t *testing.T) {
	dir := t.TempDir()
	pid := filepath.Join(dir, "pid")
	if _, err := Job(t.Context(), Config{Path: "hangs", Timeout: time.Millisecond}); err == nil || !strings.HasSuffix(err.Error(), "did not return within 1ms") {
		t.Errorf("a hanging function gives %v", err)
	}

	// The same, but the time starts when the function runs.
	runtime.LockOSThread() // as in Describe
	defer runtime.UnlockOSThread()
	d, err := startDescriber(Config{Executable: "/proc/self/exe", Path: "hangs", Args: []string{pid}, Stderr: io.Discard, linger: testTimeout})
	if err != nil {
		t.Fatal(err)
	}
	awaitFile(pid)
	if _, err := d.wait(t.Context(), time.Millisecond); err == nil || err.Error() != "the function Job did not return within 1ms" {
		t.Errorf("a hanging function gives %v", err)
	}
	vanished(t, pid)

	ctx, cancel := context.WithCancelCause(t.Context())
	go func() {
		awaitFile(pid + "2")
		cancel(errors.New("given up"))
	}()
	if _, err := Job(ctx, Config{Path: "hangs", Args: []string{pid + "2"}, Timeout: testTimeout}); err == nil || err.Error() != "given up" {
		t.Errorf("a caller that gives up gets %v", err)
	}
	vanished(t, pid+"2")

	started := time.Now()
	if _, _, err := describes(t, "spawns", "a", "b", pid+"3"); err != nil {
		t.Error(err)
	}
	if took := time.Since(started); took >= testTimeout {
		t.Errorf("a process that was left behind kept the caller for %v", took)
	}
	vanished(t, pid+"3")
}

// vanished checks that the process whose ID is in a file is gone, or is about to be reaped by the system.
func vanished(t *testing.T, path string) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Error(err)
		return
	}
	if !eventually(func() bool {
		status, err := os.ReadFile("/proc/" + string(b) + "/stat")
		return err != nil || bytes.Contains(status, []byte(") Z "))
	}) {
		t.Errorf("process %s is still there", b)
	}
}

// awaitFile waits until a file has contents. If it gets none, vanished reports that.
func awaitFile(path string) {
	eventually(func() bool {
		b, err := os.ReadFile(path)
		return err == nil && len(b) > 0
	})
}

// eventually polls for something that has no event, and reports whether it has happened.
func eventually(is func() bool) bool {
	for ticks, late := time.Tick(5*time.Millisecond), time.Now().Add(testTimeout); !is(); {
		if (<-ticks).After(late) {
			return false
		}
	}
	return true
}

// TestDescribeNobody has no program to start.
func TestDescribeNobody(t *testing.T) {
	if _, err := Job(t.Context(), Config{Executable: "/nonexistent", Path: "x"}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the error is %v", err)
	}
}

// TestVerified gives the child the version that its parent has verified, and never one from the job's variables.
func TestVerified(t *testing.T) {
	for _, version := range []string{"one", ""} {
		fits, env := version != "", []string{verifiedEnv + "=another", fitsEnv + "=true"}
		_, err := Job(t.Context(), Config{Path: "verified", Verified: version, Fits: fits, Env: env, Timeout: testTimeout})
		if want := fmt.Sprintf("verified %q, fits %t", version, fits); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// FuzzAnswer reads whatever a child may write. The result must be an answer or an error.
func FuzzAnswer(f *testing.F) {
	var whole bytes.Buffer
	job := engine.NewJob("fuzz")
	textio.Write(textio.Read(job, "in"), "out")
	p := func(string, string, []string) (func([]string) (*engine.Job, error), error) {
		return func([]string) (*engine.Job, error) { return job, nil }, nil
	}
	graph, err := describe(&whole, p, "", "", nil)
	if err == nil {
		err = writePart(&whole, partGraph, api.GraphOf(graph))
	}
	if err != nil {
		f.Fatal(err)
	}
	f.Add(whole.Bytes())
	f.Add([]byte{partHelp, 0, 0, 0, 0})
	f.Add([]byte{partUsage, 2, 0, 0, 0, 8, 1})
	f.Add([]byte{partFailed, 255, 255, 255, 255})
	f.Fuzz(func(t *testing.T, b []byte) {
		a, err := parseAnswer(b, nil)
		if a.complete() && a.Graph != nil && a.Graph.Validate() != nil {
			t.Errorf("the graph is not valid, the error is %v", err)
		}
	})
}

func TestOtherProtocolsAreRefused(t *testing.T) {
	for plugin, advice := range map[string]string{
		"old program":   "(fletch vendor), rebuild the job",
		"old submitter": "upgrade that program",
	} {
		_, _, err := describes(t, plugin)
		if fault.ClassOf(err) != fault.Permanent || !strings.Contains(fmt.Sprint(err), advice) {
			t.Errorf("%s: %v", plugin, err)
		}
	}
}

func TestUsesTime(t *testing.T) {
	for path, want := range map[string]bool{"counts": false, "dated": true} {
		got, err := Job(t.Context(), Config{Path: path, Args: []string{"in", "out2"}, Timeout: testTimeout})
		if err != nil || got.UsesTime != want {
			t.Errorf("%s: %+v, %v", path, got, err)
		}
	}
}

// A program that has just been unpacked may still be open for writing, in a child that another goroutine has forked.
func TestBusyProgram(t *testing.T) {
	program, err := os.OpenFile(t.TempDir()+"/program", os.O_WRONLY|os.O_CREATE, 0o700)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		time.AfterFunc(500*time.Millisecond, func() { _ = program.Close() })
		// Once it is closed, the kernel finds that it is empty.
		if _, err := Job(t.Context(), Config{Executable: program.Name()}); !errors.Is(err, syscall.ENOEXEC) {
			t.Errorf("the error is %v, want %v", err, syscall.ENOEXEC)
		}
	})
}
