package newfiles

// Limit limits the new files that a job reads. Zero is no limit.
type Limit struct {
	Files, Bytes int64

	files, bytes int64
	reached      bool // no later file is taken, even a small one
}

// Takes reports whether the job reads the next file. It always reads the first, or a large one would stop all runs.
func (l *Limit) Takes(size int64) bool {
	beyond := l.Files > 0 && l.files >= l.Files || l.Bytes > 0 && size > l.Bytes-l.bytes
	l.reached = l.reached || l.files > 0 && beyond
	if !l.reached {
		l.files, l.bytes = l.files+1, l.bytes+size
	}
	return !l.reached
}
