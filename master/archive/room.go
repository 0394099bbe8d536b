package archive

import (
	"errors"
	"io"
)

var errNoRoom = errors.New("no space left on the disk, besides what the master's log needs")

// limited writes to a file as long as Config.HasRoom allows it.
type limited struct {
	file    io.Writer
	hasRoom func(bytes int) bool
}

func (l limited) Write(p []byte) (int, error) {
	if !l.hasRoom(len(p)) {
		return 0, errNoRoom
	}
	return l.file.Write(p)
}
