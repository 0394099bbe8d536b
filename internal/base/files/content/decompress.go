package content

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"sync"
)

// Decompress returns the beginning of a file's text: at least HeadBytes and one more, unless the text ends or is
// damaged before. To read further may be an error. compressed is false if the text is the file as it is stored. As for
// the formats, the content decides that, and not the name.
//
// Many goroutines may call it at once. A decoder's memory is free again when it returns.
func Decompress(_ string, file *bufio.Reader) (text io.Reader, compressed bool, _ error) {
	head, err := file.Peek(min(file.Size(), HeadBytes))
	if err == nil && len(head) < HeadBytes {
		file = bufio.NewReaderSize(file, HeadBytes)
		head, err = file.Peek(HeadBytes)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, false, err
	}
	compression := CompressionOf(head)
	if compression == Uncompressed {
		return file, false, nil
	}
	defer reserveWindow(compression.Window(head))()
	plain, err := compression.Open(file, nil)
	if err != nil {
		return nil, true, err
	}
	start, err := io.ReadAll(io.LimitReader(plain, HeadBytes+1))
	if err == nil && len(start) <= HeadBytes {
		return bytes.NewReader(start), true, nil
	}
	return io.MultiReader(bytes.NewReader(start), failing{cmp.Or(err, errBeyondHead)}), true, nil
}

var errBeyondHead = errors.New("only the beginning of the file was decompressed")

// failing is a reader that only returns an error.
type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }

// windows limits the memory of all calls of Decompress in the process. Even a tiny file of xz needs a window of 8 MiB.
var windows = struct {
	taking sync.Mutex    // two calls that each had a part of their units would wait for each other
	units  chan struct{} // has an element for each unit in use; never closed
}{units: make(chan struct{}, 2*MaxWindowBytes/windowUnitBytes)}

const windowUnitBytes = 1 << 20

// reserveWindow waits until there is room for a window of a size in bytes.
func reserveWindow(size int) (release func()) {
	units := min(size, MaxWindowBytes) / windowUnitBytes
	if units > 0 {
		windows.taking.Lock()
		defer windows.taking.Unlock()
	}
	for range units {
		windows.units <- struct{}{}
	}
	return func() {
		for range units {
			<-windows.units
		}
	}
}
