package fileio

import (
	"errors"
	"fmt"
	"io"
	"sync"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/source"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// File is a file, or a member of an archive.
type File struct {
	// Path names the file, or the archive that has the member.
	Path string
	// Member is the name in the archive, and empty without the option Members. It is whatever the archive says: it may be absolute,
	// contain "..", or occur twice. Do not use it as a path on a disk without a check, such as filepath.IsLocal.
	// The names in a zip archive are converted to UTF-8, and the backslashes of Windows to slashes.
	Member string
	// Size is the length of the file or member in bytes. Decompress does not change it.
	Size int64
	// Content holds the bytes. It is nil in Process.
	Content []byte
}

// Read returns one record for each file that the pattern names, also for an empty one. The pattern is a path, a directory (all files below
// it) or a glob, in which ** matches any directories. Records come in the order of the files' names. A file that does not fit into a task's
// share of the memory fails the job: use Process for such files.
func Read(job *engine.Job, pattern string, set ...Option) engine.Dataset[File] {
	files := process(job, "fileio.Read", pattern, set, func(_ *engine.Task, s *entries, file File, r io.Reader, emit func(File)) (err error) {
		if file.Content, err = s.load(s.visitHold, r, file.Size); err == nil {
			emit(file)
		}
		return err
	})
	program := job.Program()
	program[len(program)-1].Results = exec.Owned // each content is new, and a copy would double a task's memory
	return files
}

// Process calls f for each file that Read would return, with a reader of its content, and returns what f emits. The reader is valid until f
// returns. Any goroutine may use it, but only f itself may call emit, as in engine.Process.
//
// A file fails if f returns an error or panics. It also fails if it is damaged, even if f ignores the reader's error. If a failed file is
// quarantined, none of its records is in the result. To quarantine only a part of a file, call t.Reject and continue.
//
// If f stops early in a member or a decompressed file, the rest is read to verify the checksum. To pass the reader to
// another program, wait for that program in t.Do. Reading counts as progress. The buffers that f reads into are not
// accounted for, and a slice keeps its whole buffer in memory, so copy a small part with bytes.Clone before you emit
// it.
func Process[T any](job *engine.Job, pattern string, f func(t *engine.Task, file File, r io.Reader, emit func(T)) error, set ...Option) engine.Dataset[T] {
	if f == nil {
		set = []Option{source.Own(func(o *options) { o.err = errors.New("the function is nil") })}
	}
	return process(job, "fileio.Process", pattern, set, func(t *engine.Task, _ *entries, file File, r io.Reader, emit func(T)) error {
		return f(t, file, r, emit)
	})
}

func process[T any](job *engine.Job, op, pattern string, set []Option, f func(*engine.Task, *entries, File, io.Reader, func(T)) error) engine.Dataset[T] {
	o := &options{}
	source.Configure(o, set...)
	if source.FileNameField(set...) != "" {
		o.err = errors.Join(o.err, errors.New("a fileio.File has its name in the field Path: leave out source.FileName"))
	}
	// The two operators are always in one stage, so the second finds the open source by the coroutine of their task.
	var sources sync.Map
	from := plan.Input{Patterns: []string{pattern}, Cut: plan.CutNever, TablesAsFiles: true}
	open := func(t *engine.Task, split plan.Split) (engine.Reader, error) {
		codec, err := batch.CodecOf[entry]()
		if err != nil {
			return nil, err
		}
		s := newEntries(t, o, split.Files, codec.NewBuilder(t.Allocator()), func() { sources.Delete(t.Coroutine()) })
		sources.Store(t.Coroutine(), s)
		return s, nil
	}
	signature := fmt.Sprintf("%t %t %q", o.decompress, o.archives, o.globs)
	in := engine.Source[entry]{Op: op, Input: from, Options: signature, Err: o.err, Open: open}
	if o.archives {
		in.Verify = verifyTar
	}
	in = source.Apply(in, set...)
	if in.KeepBeforeDamage {
		in.Err = errors.Join(in.Err, errors.New("a file or an archive is quarantined as a whole: leave out source.KeepBeforeDamage"))
	}
	listed := engine.From(job, in)
	program := job.Program()
	program[len(program)-1].IsIndirect = true
	return engine.Process(listed, func(t *engine.Task, _ entry, emit func(T)) error {
		opened, _ := sources.Load(t.Coroutine())
		s := opened.(*entries)
		return s.visit(func(file File, r io.Reader) error { return f(t, s, file, r, emit) })
	})
}
