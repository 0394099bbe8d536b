package consumed

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// Base identifies the state of an output against which a job has decided what is new.
type Base [16]byte

// BaseOf returns the base of an output with this manifest, which is empty if there is none. Appending parts alone does not change the base
// of an output that has a list.
func BaseOf(m manifest.Manifest) Base {
	state := "no list " + m.Job
	if d := m.Consumed; d != nil {
		state = fmt.Sprintf("list %s %d %s", d.Job, d.Rows, d.CRC32C)
	}
	sum := sha256.Sum256([]byte(state))
	return Base(sum[:])
}

// Change is what a job adds to a list.
type Change struct {
	Base Base
	// Extends is false if the entries begin a new list: there was none, or the user has given up a damaged one.
	Extends bool
	Space   Space
	// Entries replace those that have their keys in the space.
	Entries []Entry
	// Removes has keys of any space that the list loses, unless they are among the entries. It is not encoded.
	Removes map[Key]bool

	job string // of a copy: the one that the list names instead of the one that applies the change
}

// An encoded Change has a head, the entries in the order of their keys, and the CRC32C of all this. The head is the format,
// Extends as a byte, the base and, with spacesFormat, the space.
const (
	plainFormat, spacesFormat = 1, 2

	headBytes = 2 + len(Base{})
	sumBytes  = 4
)

// Encode returns the value of plan.Found.Consumes. It sorts the entries.
func (c *Change) Encode() string {
	c.Entries = Sorted(c.Entries)
	return withEntries(c.Head(), c.Entries)
}

// Head returns the part of the encoding that differs between the outputs of a job.
func (c *Change) Head() []byte {
	head := append([]byte{plainFormat, 0}, c.Base[:]...)
	if c.Extends {
		head[1] = 1
	}
	if c.Space != (Space{}) {
		head[0] = spacesFormat
		head = append(head, c.Space[:]...)
	}
	return head
}

func withEntries(head []byte, entries []Entry) string {
	text := append(make([]byte, 0, len(head)+len(entries)*entryBytes+sumBytes), head...)
	for _, e := range entries {
		text = append(text, e[:]...)
	}
	return string(binary.BigEndian.AppendUint32(text, crc32.Checksum(text, castagnoli)))
}

// Rebase returns an encoded change with another head, unless that is empty. What is not a valid change stays as it is.
func Rebase(encoded string, head []byte) string {
	c, err := decode(encoded)
	if err != nil || len(head) == 0 {
		return encoded
	}
	return withEntries(head, c.Entries)
}

// decode is the opposite of Encode.
func decode(encoded string) (*Change, error) {
	invalid := fault.Permanentf("the job's record of its new files is invalid: run the job again")
	text, start, end := []byte(encoded), headBytes, len(encoded)-sumBytes
	if end < headBytes || text[0] < plainFormat || text[0] > spacesFormat || text[1] > 1 {
		return nil, invalid
	}
	if text[0] == spacesFormat {
		start += len(Space{})
	}
	intact := binary.BigEndian.Uint32(text[end:]) == crc32.Checksum(text[:end], castagnoli)
	if !intact || end < start || (end-start)%entryBytes != 0 {
		return nil, invalid
	}
	c := &Change{Base: Base(text[2:]), Extends: text[1] == 1, Entries: make([]Entry, (end-start)/entryBytes)}
	copy(c.Space[:], text[headBytes:start])
	for i := range c.Entries {
		if c.Entries[i] = Entry(text[start+i*entryBytes:]); i > 0 && compare(c.Entries[i-1], c.Entries[i]) >= 0 {
			return nil, invalid
		}
	}
	return c, nil
}

// ChangeFor decodes a change, and returns an error unless it applies to the output with this manifest. The caller must make sure that the
// output still has the manifest when it commits.
func ChangeFor(encoded string, m manifest.Manifest) (*Change, error) {
	c, err := decode(encoded)
	switch {
	case err != nil:
		return nil, err
	case BaseOf(m) != c.Base || c.Extends && m.Consumed == nil:
		return nil, fault.Permanentf("%w since this one looked for new files, so this one has published nothing: "+
			"run it again to read the files that are still new", manifest.ErrConflict)
	case c.Extends:
		return c, Check(m.Consumed)
	}
	return c, nil
}

// Apply writes the next list of an output, and returns its description. The change must come from ChangeFor with the same
// manifest. old is the manifest's list, which is read only if the change extends it.
func (c *Change) Apply(w io.Writer, name, job string, old io.Reader, m manifest.Manifest) (*manifest.Consumed, error) {
	sum := crc32.New(castagnoli)
	out := bufio.NewWriterSize(io.MultiWriter(w, sum), 64<<10)
	d := &manifest.Consumed{Format: format, Job: cmp.Or(c.job, job), Name: name}
	write := func(e Entry) error {
		d.Rows++
		_, err := out.Write(append(out.AvailableBuffer(), e[:]...))
		return err
	}
	added := slices.Clone(c.Entries)
	for i := range added {
		added[i] = c.Space.Translate(added[i])
	}
	added = Sorted(added)
	_, err := out.WriteString(header)
	if err == nil && c.Extends {
		err = scan(old, m.Consumed, func(e Entry) error {
			for ; len(added) > 0 && compare(added[0], e) < 0; added = added[1:] {
				if err := write(added[0]); err != nil {
					return err
				}
			}
			if len(added) > 0 && compare(added[0], e) == 0 || len(c.Removes) > 0 && c.Removes[e.Key()] {
				return nil
			}
			return write(e)
		})
	}
	for ; err == nil && len(added) > 0; added = added[1:] {
		err = write(added[0])
	}
	if err != nil {
		return nil, err
	}
	if err := out.Flush(); err != nil {
		return nil, err
	}
	d.Bytes, d.CRC32C = int64(len(header))+d.Rows*entryBytes, fmt.Sprintf("%08x", sum.Sum32())
	return d, nil
}

// Next returns what a commit leaves of the manifest m, with the state that follows: the caller extends it by the job's
// parts. If the change is not nil, the caller also applies it, and records the new list. It must make sure that the
// output still has m when it commits.
func Next(m manifest.Manifest, loc plan.Location) (next manifest.Manifest, change *Change, err error) {
	if loc.Mode == plan.Append {
		next = m
	}
	if next.State, err = m.Next(loc.Update, loc.Mode != plan.Append); err != nil || loc.Consumes == "" {
		return next, nil, err
	}
	encoded, copies := strings.CutPrefix(loc.Consumes, copyMark)
	if !copies {
		change, err = ChangeFor(loc.Consumes, m)
	} else if next.State, change, err = copied(encoded, m); err == nil {
		next.State, err = next.Next(loc.Update, false)
	}
	return next, change, err
}
