package publish

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// DirectoryParts writes one part of an output as several files. Each is in a directory such as country=DE, or in "." for the output itself.
// Until the output is published, these are parts in the staging directory, and the part itself is a list of them:
//
//	<attempt>-<n>.<partition>   the nth file
//	<attempt>.<partition>       a ListedFile on each line, as JSON; missing if there are no files, except in partition 0
//
// The list is committed after all its files, and the attempt's result has the list's checksum. So a result names only durable files, and a
// publisher takes exactly those. Files that a crash leaves without a list are never published.
//
// Partition 0 has a list even without files, so that every commit needs something that an attempt has staged. Otherwise a stale commit of an
// empty result would succeed after a late begin. That list is an empty line, because the checksum 0 means that there is none.
//
// The caller must call Commit or Discard. Only one goroutine may use it at a time, except for Add.
type DirectoryParts struct {
	output    Output
	attempt   string
	partition int
	created   int // files
	list      *partfile.Writer
	mu        struct {
		sync.Mutex
		listed []ListedFile
		files  []partfile.File // committed
	}
}

// ListedFile is a committed file and the directory to which it belongs.
type ListedFile struct {
	number    int
	Directory string    `json:"directory"`
	Part      plan.Part `json:"part"`
}

// NewDirectoryParts begins a part of an attempt. The combination of attempt and partition must be unique.
func NewDirectoryParts(o Output, attempt string, partition int) *DirectoryParts {
	return &DirectoryParts{output: o, attempt: attempt, partition: partition}
}

// Create begins the next file, which belongs in a directory. The caller must call Add or partfile.Writer.Discard.
func (d *DirectoryParts) Create(directory string) (*partfile.Writer, error) {
	if d.created == plan.MaxFiles {
		return nil, fault.Permanentf("one task would write more than %d files: write larger ones, divide the input with Repartition, or give sink.By columns with fewer values", plan.MaxFiles)
	}
	var w *partfile.Writer
	var err error
	if o, ok := d.output.(StoreOutput); ok {
		w, err = o.CreateIn(directory, d.created, d.attempt, d.partition)
	} else {
		w, err = d.output.Create(fmt.Sprintf("%s-%d", d.attempt, d.created), d.partition)
	}
	if err == nil {
		w.Number = d.created
		d.created++
	}
	return w, err
}

// Add commits a file, and puts it into a directory. Several goroutines may add different files at once.
func (d *DirectoryParts) Add(directory string, w *partfile.Writer) error {
	part, err := w.Commit()
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.mu.files = append(d.mu.files, w.File) // without the writer's buffer
	d.mu.listed = append(d.mu.listed, ListedFile{w.Number, directory, part})
	return nil
}

// Commit makes the part durable. Its Bytes and Rows are those of the files, its checksum is that of the list.
func (d *DirectoryParts) Commit() (plan.Part, error) {
	listed := d.mu.listed
	slices.SortFunc(listed, func(a, b ListedFile) int { return a.number - b.number })
	if len(listed) == 0 && d.partition > 0 {
		return plan.Part{Name: partfile.Name(d.attempt, d.partition) + plan.ListMark, Partition: d.partition}, nil
	}
	create := d.output.Create
	if o, ok := d.output.(StoreOutput); ok {
		create = o.CreateList
	}
	var err error
	if d.list, err = create(d.attempt, d.partition); err != nil {
		return plan.Part{}, err
	}
	if len(listed) == 0 {
		if _, err := d.list.Write([]byte("\n")); err != nil {
			return plan.Part{}, err
		}
	}
	e := json.NewEncoder(d.list)
	var sum plan.Part
	for _, p := range listed {
		if err := e.Encode(p); err != nil {
			return plan.Part{}, err
		}
		sum.Rows += p.Part.Rows
		sum.Bytes += p.Part.Bytes
	}
	part, err := d.list.Commit()
	part.Name, part.Rows, part.Bytes, part.Files = part.Name+plan.ListMark, sum.Rows, sum.Bytes, len(listed)
	return part, err
}

// Discard removes the part, whether it was committed or not.
func (d *DirectoryParts) Discard() error {
	var errs []error
	for _, f := range d.mu.files {
		errs = append(errs, f.Remove())
	}
	if d.list != nil {
		errs = append(errs, d.list.Discard())
	}
	return errors.Join(errs...)
}

// maxList limits how much of a list is read, in bytes.
const maxList = plan.MaxFiles * 8 << 10

// expandLists replaces each list among the parts by its files. Other parts have no directory.
func (o *dirOutput) expandLists(parts []plan.Part) (files []ListedFile, _ error) {
	for _, p := range parts {
		if !strings.HasSuffix(p.Name, plan.ListMark) {
			files = append(files, ListedFile{Part: p})
			continue
		}
		listed, err := ReadList(p, o.readStaged)
		if err != nil {
			return nil, err
		}
		files = append(files, listed...)
	}
	return files, nil
}

// PartsOf returns the parts of some files.
func PartsOf(files []ListedFile) []plan.Part {
	parts := make([]plan.Part, len(files))
	for i, f := range files {
		parts[i] = f.Part
	}
	return parts
}

func partitionsOf(files []ListedFile) []string {
	directories := make([]string, len(files))
	for i, f := range files {
		directories[i] = f.Directory
	}
	return directories
}

// ReadList returns the files in the list of a part. Even for a part without files, it fails if that had a list which is
// gone. read returns a staged file, and its path for messages.
func ReadList(p plan.Part, read func(name string) (text []byte, path string, _ error)) (listed []ListedFile, _ error) {
	if p.Files == 0 && p.CRC32C == 0 {
		return nil, nil
	}
	text, path, err := read(strings.TrimSuffix(p.Name, plan.ListMark))
	if err != nil {
		return nil, err
	}
	if is := crc32.Checksum(text, localfs.Castagnoli); is != p.CRC32C {
		return nil, fault.Permanentf("%s has the checksum %08x, but was committed with %08x", path, is, p.CRC32C)
	}
	for d := json.NewDecoder(bytes.NewReader(text)); d.More(); {
		var p ListedFile
		if err := d.Decode(&p); err != nil {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
		if !nameForm.MatchString(p.Part.Name) || !filepath.IsLocal(p.Directory) {
			return nil, fault.Permanentf("%s names %q in %q, which is not a part of an output", path, p.Part.Name, p.Directory)
		}
		listed = append(listed, p)
	}
	return listed, nil
}

func (o *dirOutput) readStaged(name string) (text []byte, path string, err error) {
	if path, err = o.staged(name); err == nil {
		text, err = vfs.ReadRegular(path, maxList)
	}
	return text, path, err
}
