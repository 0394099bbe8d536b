package storage

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"

	"golang.org/x/sys/unix"

	"fletch/internal/commit/consumed"
	"fletch/internal/commit/manifest"
	"fletch/internal/durable"
	"fletch/internal/plan"
)

// History is what an output has stored besides its records, at one moment: the names of runs, and the positions of sources. A directory has it in
// its manifest and its list of consumed files. A connector stores the same two as one value. Its opener closes it.
//
// History is not an API: it is exported for Fletch's own packages.
type History struct {
	manifest.State
	name   string
	output consumed.Output
	list   *consumed.List // nil unless a listing has opened it, and the output has one
}

// ErrConflict is wrapped by the error of a commit if the output's position is no longer the one from which the job has read.
var ErrConflict = manifest.ErrConflict

// OpenHistory reads the history of an output of files.
//
// OpenHistory is not an API: it is exported for Fletch's own packages.
func OpenHistory(ctx context.Context, loc plan.Location) (*History, error) {
	output, err := openConsumed(ctx, loc)
	h := &History{State: output.Manifest.State, name: loc.Path, output: output}
	if err == nil && output.Manifest.Job != "" {
		err = syncPublished(loc.Path)
	}
	if err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return h, nil
}

// syncPublished syncs the directory that has an output's name, before a job skips work because of that output. Its
// publisher may have failed or died before its own sync. A read-only mount can't be synced.
func syncPublished(output string) error {
	if scheme := schemeOf(output); scheme != "" && scheme != "file" {
		return nil
	}
	path, err := localPath(output)
	if err != nil {
		return err
	}
	if err := durable.SyncDir(filepath.Dir(path)); !errors.Is(err, unix.EROFS) {
		return err
	}
	return nil
}

// ParseHistory returns the history in the value of a connector. That is empty, or a manifest without parts on one line, followed by the list.
//
// ParseHistory is not an API: it is exported for Fletch's own packages.
func ParseHistory(name string, value []byte) (*History, error) {
	h := &History{name: name}
	if len(value) == 0 {
		return h, nil
	}
	head, list, ok := bytes.Cut(value, []byte("\n"))
	if err := json.Unmarshal(head, &h.output.Manifest); err != nil || !ok {
		return nil, permanentf("the state that Fletch has stored there is damaged: restore it, or remove it and run the job once with --adopt: %w",
			errors.Join(err, consumed.ErrDamaged))
	}
	h.State, h.output.File = h.output.Manifest.State, heldList{bytes.NewReader(list)}
	return h, nil
}

type heldList struct{ *bytes.Reader }

func (heldList) Close() error { return nil }

// HasFiles reports whether the output is a directory that has data.
func (h *History) HasFiles() bool { return h.output.Occupied || len(h.output.Manifest.Parts) > 0 }

// Close releases the history.
func (h *History) Close() error {
	if h.output.File == nil {
		return nil
	}
	return h.output.File.Close()
}

// Next returns a connector's value after the commit with an ID, which has the Consumes and the Update of a location. Its errors are those of Publish.
func (h *History) Next(id string, loc plan.Location) (_ []byte, err error) {
	m := h.output.Manifest
	next := manifest.Manifest{Consumed: m.Consumed}
	if next.State, err = m.Next(loc.Update, false); err != nil {
		return nil, err
	}
	var list bytes.Buffer
	old, _ := h.output.File.(heldList)
	if loc.Consumes != "" {
		var change *consumed.Change
		if change, err = consumed.ChangeFor(loc.Consumes, m); err == nil {
			next.Consumed, err = change.Apply(&list, manifest.ConsumedName, id, old, m)
		}
	} else if old.Reader != nil {
		_, err = old.WriteTo(&list)
	}
	if err != nil {
		return nil, err
	}
	head, err := json.Marshal(next)
	if err != nil {
		return nil, fmt.Errorf("encode the state of %s: %w", h.name, err)
	}
	return bytes.Join([][]byte{head, list.Bytes()}, []byte("\n")), nil
}

// Base identifies the list against which a listing has chosen its files: see Rebase.
func (h *History) Base() []byte { return consumed.Head(h.output.Manifest, h.list != nil) }

// Rebase returns plan.Found.Consumes for another one of the job's outputs, with the Base of its history.
//
// Rebase is not an API: it is exported for Fletch's own packages.
func Rebase(consumes string, base []byte) string { return consumed.Rebase(consumes, base) }
