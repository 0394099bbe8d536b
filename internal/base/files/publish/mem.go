package publish

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"sync"

	"fletch/fault"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
)

// memory holds the published outputs of this process until MemParts returns them.
var memory = struct {
	sync.Mutex
	outputs map[string][][]byte // the parts' contents, by path
}{outputs: map[string][][]byte{}}

func isMemory(path string) bool { return strings.HasPrefix(path, pathname.MemScheme) }

// MemParts returns the parts of a published output whose path begins with mem:, and forgets them. The caller then owns
// them.
func MemParts(path string) ([][]byte, bool) {
	memory.Lock()
	defer memory.Unlock()
	parts, ok := memory.outputs[path]
	delete(memory.outputs, path)
	return parts, ok
}

// memOutput is an Output for MemParts.
type memOutput struct {
	path string

	mu struct {
		sync.Mutex
		staged    map[string]*memFile // by part name; nil once published or aborted
		published bool
	}
}

func newMemOutput(loc plan.Location) (*memOutput, error) {
	memory.Lock()
	_, exists := memory.outputs[loc.Path]
	memory.Unlock()
	if exists {
		return nil, manifest.Exists(loc.Path, loc.By)
	}
	o := &memOutput{path: loc.Path}
	o.mu.staged = map[string]*memFile{}
	return o, nil
}

func (o *memOutput) Create(attempt string, partition int) (*partfile.Writer, error) {
	if err := checkPartName(attempt, partition); err != nil {
		return nil, err
	}
	f := &memFile{name: partfile.Name(attempt, partition), output: o}
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, taken := o.mu.staged[f.name]; taken || o.mu.staged == nil {
		return nil, fmt.Errorf("output %s: begin part %s: it exists, or the output was published or aborted", o.path, f.name)
	}
	o.mu.staged[f.name] = f
	return partfile.NewWriter(f, f.name, partition), nil
}

func (o *memOutput) ReadQuarantine(_ context.Context, w io.Writer, p plan.Part) error {
	o.mu.Lock()
	f := o.mu.staged[p.Name]
	o.mu.Unlock()
	if f == nil {
		return fmt.Errorf("output %s: part %s is missing", o.path, p.Name)
	}
	_, err := w.Write(f.Bytes())
	return err
}

func (o *memOutput) Publish(parts []plan.Part, _ ...plan.Part) error {
	if err := CheckParts(parts, nil, plan.Location{}); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.mu.published {
		return nil
	}
	content := make([][]byte, len(parts))
	for i, p := range parts {
		f := o.mu.staged[p.Name]
		if f == nil {
			return fmt.Errorf("publish output %s: part %s is missing", o.path, p.Name)
		}
		if int64(f.Len()) != p.Bytes {
			return fault.Permanentf("publish output %s: part %s has %d bytes, but %d were committed", o.path, p.Name, f.Len(), p.Bytes)
		}
		content[i] = f.Bytes()
	}
	memory.Lock()
	defer memory.Unlock()
	if _, exists := memory.outputs[o.path]; exists {
		return manifest.Appeared(o.path)
	}
	memory.outputs[o.path] = content
	o.mu.published, o.mu.staged = true, nil
	return nil
}

func (o *memOutput) Abort() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.mu.staged = nil
	return nil
}

// memFile is a part in memory.
type memFile struct {
	bytes.Buffer
	name   string
	output *memOutput
}

func (f *memFile) Name() string { return f.name }

func (*memFile) Sync() error  { return nil }
func (*memFile) Close() error { return nil }

func (f *memFile) Remove() error {
	f.output.mu.Lock()
	defer f.output.mu.Unlock()
	delete(f.output.mu.staged, f.name)
	return nil
}
