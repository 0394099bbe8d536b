package suite

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"fletch/bench/contest"
	"fletch/bench/python"
	"fletch/bench/report"
)

// dedup compares examples/dedup with datatrove. Then it runs the example in little memory and on a cluster, for the same bytes.
func dedup(ctx context.Context, c Config) ([]report.Row, error) {
	interpreter, err := python.InstallFile(ctx, filepath.Join(c.Module, "bin", "datatrove"), filepath.Join(c.Module, "python", "dedup.txt"))
	if err != nil {
		return nil, err
	}
	shards, err := crawl(ctx, c)
	if err != nil {
		return nil, err
	}
	own, err := entrant{name: fletch, module: c.Repository, command: "./examples/dedup", args: func(output string) []string {
		return []string{"--wet", filepath.Join(shards, "wet"), "--json", filepath.Join(shards, "json"), "--output", output}
	}}.prepare(ctx, c)
	if err != nil {
		return nil, err
	}
	peer := contest.Contestant{Name: datatrove, Program: interpreter, Args: func(output string) []string {
		return []string{filepath.Join(c.Module, "python", "dedup_with_datatrove.py"), "--input", shards, "--output", output}
	}}
	judge := newDedupJudge(ctx, c, interpreter, shards)
	rows, err := run(ctx, c, "dedup "+size(c.Bytes), c.Bytes, judge, peer, own)
	if err != nil {
		return nil, err
	}
	rows[0].Notes, rows[1].Notes = []string{judge.peer.counts}, []string{judge.own.counts}
	rows[1].Targets = []report.Target{report.AtLeast("speed of datatrove", rows[1].Speed[datatrove], 5, "times")}
	// Each duplicate is found with some probability, so the variance of a count is below the count.
	if a, b := judge.own.near, judge.peer.near; math.Abs(a-b) > 2*math.Sqrt(a+b) {
		return rows, fmt.Errorf("the example finds %.0f near duplicates, but datatrove %.0f", a, b)
	}
	more, err := dedupInLittleMemory(ctx, c, own, judge)
	return append(rows, more...), err
}

// dedupInLittleMemory gives the configured memory to the process, and to each of two workers.
func dedupInLittleMemory(ctx context.Context, c Config, own contest.Contestant, judge contest.Judge) (rows []report.Row, err error) {
	const workers = 2
	l, err := startCluster(ctx, c, 3, workers, "--memory", number(workers*c.MemoryBytes))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	plugin, err := l.plugin(ctx, c, "examples/dedup")
	if err != nil {
		return nil, err
	}
	with := func(slots string) contest.Contestant {
		return contest.Contestant{Name: slots + " slots", Program: own.Program, Args: own.Args, Env: append(withMemory(c.MemoryBytes), "FLETCH_PARALLELISM="+slots)}
	}
	name := fmt.Sprintf("dedup %s in %s", size(c.Bytes), memorySize(c.MemoryBytes))
	if rows, err = run(ctx, c, name, c.Bytes, judge, with("2"), with("16"), l.contestant(onCluster, plugin, own.Args)); err != nil {
		return nil, err
	}
	rows[0].Targets = []report.Target{resident(rows[0], c.MemoryBytes)}
	rows[1].Targets = []report.Target{resident(rows[1], c.MemoryBytes)}
	rows[2].Targets = []report.Target{residentWorkers(rows[2], workers*c.MemoryBytes, workers)}
	rows[2].Notes = []string{"two workers with this memory each"}
	return rows, nil
}

// crawl returns the directory of the example's generated shards, and makes it if it is missing.
func crawl(ctx context.Context, c Config) (string, error) {
	dir, err := filepath.Abs(filepath.Join(c.data(), "crawl-"+number(c.Bytes)))
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return dir, err
	}
	if err := errors.Join(os.MkdirAll(c.data(), 0o755), os.RemoveAll(dir+".new")); err != nil {
		return "", err
	}
	if _, err := goRun(ctx, c.Repository, "run", "./examples/dedup/gen", "--mb", fmt.Sprint(float64(c.Bytes)/1e6), "--output", dir+".new"); err != nil {
		return "", err
	}
	return dir, os.Rename(dir+".new", dir)
}

// dedupJudge runs the example's checker on the first result of each program. Its later results must have the same bytes.
type dedupJudge struct {
	checker   func(args ...string) *exec.Cmd
	own, peer dedupResult
}

type dedupResult struct {
	digest string
	counts string  // the checker's summary
	near   float64 // duplicates that were removed
}

func newDedupJudge(ctx context.Context, c Config, interpreter, shards string) *dedupJudge {
	return &dedupJudge{checker: func(args ...string) *exec.Cmd {
		return exec.CommandContext(ctx, interpreter, append([]string{filepath.Join(c.Repository, "examples", "dedup", "check.py"), shards}, args...)...)
	}}
}

var dedupCounts = regexp.MustCompile(`(?m)^correct: (.* (\d+) near duplicates)$`)

func (j *dedupJudge) Check(result string) error {
	first, cmd := &j.own, j.checker(result)
	if strings.HasPrefix(filepath.Base(result), datatrove) {
		first, cmd = &j.peer, j.checker(result, "--any-order")
	}
	digest, err := digestOfParts(result)
	if err != nil || digest == first.digest {
		return err
	}
	if first.digest != "" {
		return errors.New("the bytes differ from those of the first run")
	}
	out, err := cmd.CombinedOutput()
	match := dedupCounts.FindStringSubmatch(string(out))
	if err != nil || match == nil {
		return errors.Join(fmt.Errorf("%s:\n%s", cmd, out), err)
	}
	first.digest, first.counts = digest, match[1]
	first.near, err = strconv.ParseFloat(match[2], 64)
	return err
}

// digestOfParts hashes the names and contents of the parts of all outputs in a directory.
func digestOfParts(dir string) (string, error) {
	parts, err := fs.Glob(os.DirFS(dir), "*/part-*")
	if err != nil {
		return "", err
	}
	hash := sha256.New()
	for _, part := range parts {
		file, err := os.Open(filepath.Join(dir, part))
		if err != nil {
			return "", err
		}
		_, err = io.Copy(hash, io.MultiReader(strings.NewReader(part), file))
		if err := errors.Join(err, file.Close()); err != nil {
			return "", err
		}
	}
	return string(hash.Sum(nil)), nil
}
