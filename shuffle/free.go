package shuffle

import (
	"os"

	"golang.org/x/sys/unix"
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
	index, err := f.loadIndex()
	if err != nil {
		return
	}
	file, err := os.OpenFile(f.name, os.O_WRONLY, 0)
	if err != nil {
		return
	}
	defer file.Close()
	for partition := lo; partition < hi; partition++ {
		extents, err := index.partition(exchange, partition)
		if err != nil {
			return
		}
		for _, e := range extents {
			// Only whole pages are freed. The kernel would fill the others with zeroes.
			from, to := (e.Offset+pageBytes-1)/pageBytes*pageBytes, (e.Offset+e.Length())/pageBytes*pageBytes
			if from < to && unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, from, to-from) != nil {
				return
			}
		}
	}
}

const pageBytes = 4096
