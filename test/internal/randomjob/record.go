package randomjob

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"time"
)

// record is the type of all datasets. It has each kind of memory that two functions could share.
type record struct {
	ID    int64 // unique within a dataset
	Group int64 // about groupSize records have the same
	Mark  int64 // a hash of all that the functions upstream have seen, so that any wrong value reaches the output
	Draw  int64 // a random number, a position or a weight, which has a meaning only within one step
	Text  []byte
	List  []int64
	Tags  map[string]int64 // has the keys tagNames
	Child *child           // may be nil
	At    time.Time
}

type child struct{ Counts []int64 }

const groupSize = 4

var tagNames = [...]string{"a", "b", "c", "d"}

// key is the key of groups.
type key struct {
	Path []int64
	Day  time.Time // a local midnight
}

// clone returns a copy that shares no memory with r.
func (r record) clone() record {
	r.Text = slices.Clone(r.Text)
	r.List = slices.Clone(r.List)
	r.Tags = maps.Clone(r.Tags)
	if r.Child != nil {
		r.Child = &child{slices.Clone(r.Child.Counts)}
	}
	return r
}

// copyInto returns a copy in the memory of buffer.
func (r record) copyInto(buffer *record) record {
	r.Text = append(buffer.Text[:0], r.Text...)
	r.List = append(buffer.List[:0], r.List...)
	if buffer.Tags != nil {
		clear(buffer.Tags)
		maps.Copy(buffer.Tags, r.Tags)
		r.Tags = buffer.Tags
	} else {
		r.Tags = maps.Clone(r.Tags)
	}
	if r.Child != nil {
		if buffer.Child == nil {
			buffer.Child = &child{}
		}
		buffer.Child.Counts = append(buffer.Child.Counts[:0], r.Child.Counts...)
		r.Child = buffer.Child
	}
	*buffer = r
	return r
}

// spoil changes all memory that r refers to, and what follows its slices if they have spare capacity.
func (r record) spoil() {
	clear(r.Text)
	clear(r.List)
	_ = append(r.Text, '!')
	_ = append(r.List, -1)
	delete(r.Tags, tagNames[0])
	if r.Child != nil {
		clear(r.Child.Counts)
		r.Child.Counts = nil
	}
}

// hash covers all fields but Draw. It is not negative.
func (r record) hash() int64 {
	_, offset := r.At.Zone()
	when := mix(r.At.UnixNano(), int64(offset), checksum([]byte(r.At.Location().String())))
	return mix(r.ID, r.Group, r.Mark, checksum(r.Text), mix(r.List...), r.tagsHash(), mix(r.counts()...), when)
}

func (r record) tagsHash() (hash int64) {
	for _, name := range tagNames {
		hash = mix(hash, r.Tags[name])
	}
	return mix(hash, int64(len(r.Tags)))
}

func (r record) counts() []int64 {
	if r.Child == nil {
		return nil
	}
	return r.Child.Counts
}

// String shows the fields separately, so that a failure says which of them is wrong.
func (r record) String() string {
	return fmt.Sprintf("id=%x hash=%x text=%x list=%v tags=%x child=%v at=%s",
		r.ID, r.hash(), checksum(r.Text), r.List, r.tagsHash(), r.counts(), r.At.Format(time.RFC3339))
}

func checksum(data []byte) int64 { return int64(crc32.ChecksumIEEE(data)) }

// mix returns a hash that is the same in every process, and not negative.
func mix(values ...int64) int64 {
	h := uint64(len(values))
	for _, v := range values {
		h = (h ^ uint64(v)) * 0x9e3779b97f4a7c15
		h = (h ^ h>>32) * 0xbf58476d1ce4e5b9
		h ^= h >> 29
	}
	return int64(h >> 1)
}
