package protoio_test

import (
	"bufio"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/types/known/typepb"

	"fletch/engine"
	"fletch/format/protoio"
	"fletch/local"
)

const benchMessages = 500_000

// BenchmarkAgainstProtodelim compares jobs that read all messages of a file, and write all or none, with plain loops.
func BenchmarkAgainstProtodelim(b *testing.B) {
	path := put(b, b.TempDir(), "a.pb", delimited(b, fields(benchMessages)...))
	for name, keeps := range map[string]func(field) bool{
		"read": func(m field) bool { return m.GetNumber() < 0 },
		"copy": func(m field) bool { return m.GetNumber() > 0 },
	} {
		b.Run(name+"/job", timed(func(b *testing.B, out string) error {
			job := engine.NewJob("bench")
			protoio.Write(engine.Filter(protoio.Read[field](job, path), keeps), out)
			_, err := local.Run(b.Context(), job, local.Config{})
			return err
		}))
		b.Run(name+"/loop", timed(func(_ *testing.B, out string) error { return copyInLoop(path, out, keeps) }))
	}
}

// timed reports the CPU time of all threads for each message. run writes to a new path.
func timed(run func(b *testing.B, out string) error) func(*testing.B) {
	return func(b *testing.B) {
		began := cpuNanos(b)
		for b.Loop() {
			if err := run(b, filepath.Join(b.TempDir(), "out")); err != nil {
				b.Fatal(err)
			}
		}
		b.ReportMetric(float64(cpuNanos(b)-began)/float64(b.N*benchMessages), "cpu-ns/message")
	}
}

func cpuNanos(b *testing.B) int64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return usage.Utime.Nano() + usage.Stime.Nano()
}

func copyInLoop(from, to string, keeps func(field) bool) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	r, w := bufio.NewReaderSize(in, 256<<10), bufio.NewWriterSize(out, 256<<10)
	for err == nil {
		m := &typepb.Field{}
		if err = protodelim.UnmarshalFrom(r, m); err == nil && keeps(m) {
			_, err = protodelim.MarshalTo(w, m)
		}
	}
	if errors.Is(err, io.EOF) {
		err = w.Flush()
	}
	return errors.Join(err, out.Close())
}
