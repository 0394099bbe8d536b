package contest

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Checksums is a Judge for directories whose .sum files each hold a number. The sum of these must be the same in all results.
type Checksums struct {
	first *uint64
}

// Check compares a result with the first one.
func (c *Checksums) Check(result string) error {
	sum := uint64(0)
	err := filepath.WalkDir(result, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".sum" {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		n, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
		sum += n
		return err
	})
	switch {
	case err != nil:
		return err
	case sum == 0:
		return fmt.Errorf("%s has no checksums of rows", result)
	case c.first == nil:
		c.first = &sum
	case *c.first != sum:
		return fmt.Errorf("the checksum is %d, not %d", sum, *c.first)
	}
	return nil
}
