package attempt

import (
	"errors"
	"os"
)

// scratchBytes is how much a scratch, or a list before it, keeps in memory. That is too little to be counted.
const scratchBytes = 512 << 10

// scratch is temporary space that moves from memory to an unnamed file once it is large. Unlike a run's spill file, it may outlive the run.
type scratch struct {
	dir    string
	size   int64
	memory []byte
	file   *os.File
}

// grow adds n zeros.
func (s *scratch) grow(n int64) (err error) {
	if s.size += n; s.size <= scratchBytes {
		s.memory = append(s.memory, make([]byte, n)...)
		return nil
	}
	if s.file == nil {
		if s.file, err = os.CreateTemp(s.dir, "quarantine-"); err != nil {
			return err
		}
		_, err = s.file.Write(s.memory)
		s.memory, err = nil, errors.Join(err, os.Remove(s.file.Name()))
	}
	return errors.Join(err, s.file.Truncate(s.size))
}

// ReadAt reads within the size.
func (s *scratch) ReadAt(p []byte, at int64) (int, error) {
	if s.file != nil {
		return s.file.ReadAt(p, at)
	}
	return copy(p, s.memory[at:]), nil
}

// put writes within the size.
func (s *scratch) put(p []byte, at int64) (err error) {
	if s.file != nil {
		_, err = s.file.WriteAt(p, at)
	} else {
		copy(s.memory[at:], p)
	}
	return err
}

func (s *scratch) close() {
	if s.file != nil {
		s.file.Close() //nolint:errcheck // its content is not needed any more
	}
}
