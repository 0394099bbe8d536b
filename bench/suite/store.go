package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"fletch/bench/contest"
	"fletch/bench/distant"
	"fletch/bench/report"
)

// The contestants of the benchmark of an object store.
const (
	fromDisk        = "disk"
	fromStore       = "store"
	fromRemoteStore = "store, 20 ms away"
	remoteLatency   = 20 * time.Millisecond
)

// largeText is the name of the text that is one object. Its counts go to the store as well.
const largeText = "s3://" + bucket + "/text"

// storeCounter returns a contestant that counts the words of an input. The endpoint is that of the server or of a proxy.
type storeCounter func(name, input, endpoint string, flags ...string) contest.Contestant

// objectStore compares counting words from and to an S3 server on this machine with the same from and to the disk.
func objectStore(ctx context.Context, c Config) (rows []report.Row, err error) {
	s, err := startS3(ctx, c)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.stop()) }()
	plugin, err := buildPlugin(ctx, c, "examples/wordcount")
	if err != nil {
		return nil, err
	}
	counter := func(name, input, endpoint string, flags ...string) contest.Contestant {
		return contest.Contestant{Name: name, Program: c.bin("fletch"), Env: slices.Concat(s.env, []string{"AWS_ENDPOINT_URL=" + endpoint}), Args: func(output string) []string {
			if input == largeText {
				output = "s3://" + bucket + "/" + filepath.Base(output)
			}
			return append(append([]string{"run", "--quiet"}, flags...), plugin, "--input", input, "--output", output)
		}}
	}
	if rows, err = largeObject(ctx, c, s, counter); err != nil {
		return nil, err
	}
	small, err := smallObjects(ctx, c, s, counter)
	return append(rows, small...), err
}

// largeObject counts the words of one text, with plenty of memory and with little.
func largeObject(ctx context.Context, c Config, s *s3Server, counter storeCounter) ([]report.Row, error) {
	file, err := text(ctx, c, c.Bytes)
	if err != nil {
		return nil, err
	}
	if err := s.upload(ctx, c, file, "text"); err != nil {
		return nil, err
	}
	remote, err := distant.Start(ctx, s.endpoint, remoteLatency)
	if err != nil {
		return nil, err
	}
	defer remote.Close()
	little, in := "--memory="+number(c.MemoryBytes), " in "+memorySize(c.MemoryBytes)
	rows, err := run(ctx, c, "word count "+size(c.Bytes), c.Bytes, &inBucket{s.files(), keysAndValues()},
		counter(fromDisk, file, s.endpoint), counter(fromStore, largeText, s.endpoint), counter(fromRemoteStore, largeText, remote.URL),
		counter(fromDisk+in, file, s.endpoint, little), counter(fromStore+in, largeText, s.endpoint, little))
	if err != nil {
		return nil, err
	}
	rows[1].Targets = []report.Target{report.AtMost("time of "+fromDisk, rows[1].Seconds/rows[0].Seconds, 1.3, "times")}
	rows[2].Targets = []report.Target{report.AtMost("time of "+fromDisk, rows[2].Seconds/rows[0].Seconds, 1.5, "times")}
	rows[4].Targets = []report.Target{report.AtMost("more than "+rows[3].Contestant, rows[4].PeakMB-rows[3].PeakMB, readAheadMB(c.MemoryBytes), "MB")}
	return rows, nil
}

// smallObjects counts the words of a text that is cut into very many objects, and the requests that this takes.
func smallObjects(ctx context.Context, c Config, s *s3Server, counter storeCounter) ([]report.Row, error) {
	bytes := c.scaled(100e6)
	file, err := text(ctx, c, bytes)
	if err != nil {
		return nil, err
	}
	if err := s.upload(ctx, c, file, "small/", number(c.scaled(100e3))); err != nil {
		return nil, err
	}
	proxy, err := distant.Start(ctx, s.endpoint, 0)
	if err != nil {
		return nil, err
	}
	defer proxy.Close()
	c.Rounds = 1
	objects, err := filepath.Glob(filepath.Join(s.files(), "small", "*", "*"))
	if err != nil {
		return nil, err
	}
	rows, err := run(ctx, c, fmt.Sprintf("word count %s in %d objects", size(bytes), len(objects)), bytes, keysAndValues(),
		counter(fromDisk+", one file", file, s.endpoint), counter(fromStore, "s3://"+bucket+"/small/", proxy.URL))
	if err != nil {
		return nil, err
	}
	each := float64(proxy.Requests()) / float64(c.Rounds+1) / float64(len(objects))
	rows[1].Targets = []report.Target{report.AtMost("requests per object", each, 1.1, "")}
	return rows, nil
}

// readAheadMB is how much more memory a process with a budget may use if it reads from a store: its read-ahead buffers and connections.
func readAheadMB(budget int64) float64 { return float64((budget/16+32<<20)/1e5) / 10 }

// inBucket is a judge of results that are in the bucket of a server, or on the disk.
type inBucket struct {
	files string // the directory of the bucket
	contest.Judge
}

// Check implements contest.Judge.
func (b *inBucket) Check(result string) error {
	stored := filepath.Join(b.files, filepath.Base(result))
	if _, err := os.Stat(stored); err != nil {
		return b.Judge.Check(result)
	}
	return errors.Join(b.Judge.Check(stored), os.RemoveAll(stored))
}

// buildPlugin builds the fletch command, and with it a job of Fletch's module as a plugin.
func buildPlugin(ctx context.Context, c Config, pkg string) (file string, err error) {
	if err := build(ctx, c, c.Repository, "./cmd/fletch"); err != nil {
		return "", err
	}
	file = c.bin(filepath.Base(pkg) + ".so")
	cmd := exec.CommandContext(ctx, c.bin("fletch"), "build", filepath.Join(c.Repository, pkg), "-o", file)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return file, nil
}
