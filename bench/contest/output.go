package contest

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
)

// Output is the size of a result, without files such as _SUCCESS that readers skip.
type Output struct {
	Files int
	Bytes int64
}

// outputOf measures a file or a directory. A result that went elsewhere, such as to a store, has no size.
func outputOf(result string) (o Output, err error) {
	err = filepath.Walk(result, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() && !strings.ContainsAny(info.Name()[:1], "._") {
			o.Files++
			o.Bytes += info.Size()
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return Output{}, nil
	}
	return o, err
}
