package shuffle

import (
	"maps"
	"os"

	"fletch/internal/base/sys/platform"
)

// Free gives back the disk space, and the page cache, of the partitions lo to hi-1 of an exchange, which nothing reads any more. The kernel
// can then reuse that memory for the readers' output, and Close has less to do. Outputs in memory stay, and so does what the file system
// can't free, until the outputs are removed.
func (s *Store) Free(producers []Producer, exchange, lo, hi int) {
	for _, p := range producers {
		if out := s.output(p.Attempt); out != nil && out.file != nil {
			out.file.free(exchange, lo, hi)
		}
	}
}

func (f *File) free(exchange, lo, hi int) {
	starts := map[int64]int64{} // of runs of adjacent extents, by their ends
	for partition := lo; partition < hi; partition++ {
		extents, err := f.extents(exchange, partition)
		if err != nil {
			return
		}
		for _, e := range extents {
			start, continues := starts[e.Offset]
			if !continues {
				start = e.Offset
			}
			delete(starts, e.Offset)
			starts[e.Offset+e.Length()] = start
		}
	}
	maps.DeleteFunc(starts, func(end, start int64) bool { return end-start < minFreeBytes })
	if len(starts) == 0 {
		return
	}
	file, err := os.OpenFile(f.name, os.O_WRONLY, 0)
	if err != nil {
		return
	}
	defer file.Close()
	for end, start := range starts {
		// Only whole pages are freed. The kernel would fill the others with zeroes.
		from, to := (start+pageBytes-1)/pageBytes*pageBytes, end/pageBytes*pageBytes
		if platform.PunchHole(file, from, to-from) != nil {
			return
		}
	}
}

const (
	pageBytes    = 4096
	minFreeBytes = 8 * pageBytes // a smaller hole is not worth the system call
)
