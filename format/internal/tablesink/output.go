package tablesink

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/format/internal/table"
	"fletch/format/internal/tablescan"
	"fletch/internal/base/files/provider"
)

// maxStoring is how many files of a task may be syncing or uploading while it writes the next one.
const maxStoring = 16

// output makes the data files of one attempt. They have their final names, but no reader knows these before the commit.
type output struct {
	*declaration
	staging     *staging
	dir         provider.Folder
	binding     *binding
	partitioner *partitioner

	task   *exec.Task
	memory exec.Buffers
	ctx    context.Context //nolint:containedctx // it lasts as long as the uploads
	cancel context.CancelFunc

	writers []*fileWriter
	storing []*coro.Future[struct{}]
	files   []File // that were closed
}

// loaded has the staging records that the tasks of a stage share in one process, by their IDs.
type loaded struct {
	init sync.Once
	turn chan struct{} // guards byID during a request, so the wait for it must be cancellable; capacity 1, never closed
	byID map[string]*staging
}

func (l *loaded) get(ctx context.Context, s *sink, id string) (_ *staging, err error) {
	l.init.Do(func() { l.turn, l.byID = make(chan struct{}, 1), map[string]*staging{} })
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if l.byID[id] == nil {
		l.byID[id], err = s.load(ctx, id)
	}
	return l.byID[id], err
}

func (s *sink) newOutput(t *exec.Task, id string) (_ *output, err error) {
	o, shared := &output{declaration: s.declaration, task: t, memory: t.Buffers(true)}, exec.StateOf[loaded](t.Shared)
	if err := t.Do(func() (err error) {
		if o.staging, err = shared.get(t.Context, s, id); err == nil {
			o.dir, err = o.staging.store.Folder(t.Context, o.staging.DataDir)
		}
		return err
	}); errors.Is(err, errNotStaged) {
		return nil, errInvisible
	} else if err != nil {
		return nil, err
	}
	if o.binding, o.partitioner, err = s.bind(o.staging.Definition); err != nil {
		return nil, err
	}
	o.ctx, o.cancel = context.WithCancel(t.Context)
	return o, nil
}

func (o *output) writerOf(key string) *fileWriter {
	o.writers = append(o.writers, &fileWriter{out: o, key: key})
	return o.writers[len(o.writers)-1]
}

func (o *output) closeAll() error {
	for ; len(o.writers) > 0; o.writers = o.writers[1:] {
		o.task.MaybeYield()
		if err := o.writers[0].close(); err != nil {
			return err
		}
	}
	return nil
}

// await waits until at most some files are not yet durable.
func (o *output) await(most int) (err error) {
	for ; len(o.storing) > most; o.storing = o.storing[1:] {
		_, failed := coro.Join(o.task.Coroutine, o.storing[0])
		err = cmp.Or(err, failed)
	}
	return err
}

// finish makes all files durable.
func (o *output) finish() error { return cmp.Or(o.closeAll(), o.await(0)) }

// Stop leaves the complete files to the clean-up.
func (o *output) Stop() {
	o.cancel()
	for _, w := range o.writers {
		if w.file != nil {
			o.background(w.file.Discard)
		}
	}
	o.writers = nil
	o.await(0) //nolint:errcheck // the attempt has its own error
}

func (o *output) background(f func() error) {
	done := new(coro.Future[struct{}])
	o.storing = append(o.storing, done)
	o.exchange.Go(f, func(err error) { done.Complete(struct{}{}, err) })
}

// fileWriter writes the files of one partition, one after the other.
type fileWriter struct {
	out *output
	key string

	// Of the open file:
	File
	file    provider.FolderFile // nil if there is none
	buffer  *bufio.Writer
	encoder tablescan.Writer
}

func (w *fileWriter) write(rec arrow.Record) (err error) {
	if o := w.out; w.file == nil {
		w.File = File{Name: o.staging.newName(".parquet"), Partition: table.SplitKey(w.key)}
		if w.file, err = o.dir.CreateDurable(o.ctx, w.Name); err != nil {
			return err
		}
		w.buffer = bufio.NewWriterSize(w.file, 64<<10)
		if w.encoder, err = o.binding.NewWriter(w.buffer); err != nil {
			return err
		}
		w.encoder.SpillTo(o.task)
		o.task.Warnings.Add(o.exchange.ID, o.staging.Warning)
	}
	w.Rows += rec.NumRows()
	w.out.task.MaybeYield()
	if err := w.encoder.Write(rec); err != nil || w.encoder.Size()+w.encoder.Buffered() < w.out.fileBytes {
		return err
	}
	return w.close()
}

// close ends the open file, and begins to make it durable.
func (w *fileWriter) close() error {
	if w.file == nil {
		return nil
	}
	if err := cmp.Or(w.encoder.Close(), w.buffer.Flush()); err != nil {
		return err
	}
	o := w.out
	w.Size, w.Columns = w.encoder.Size(), w.statistics()
	o.background(w.file.Commit)
	o.files, w.file, w.buffer, w.encoder = append(o.files, w.File), nil, nil, nil
	return o.await(maxStoring)
}
