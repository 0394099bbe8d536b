package suite

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// linesOfCode counts the lines of the Go files that match a pattern, from their first function on, except blank lines and comments.
func linesOfCode(pattern string) (lines int, err error) {
	files, err := filepath.Glob(pattern)
	if err != nil {
		return 0, err
	}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			return 0, err
		}
		_, functions, _ := strings.Cut(string(source), "\nfunc ")
		for line := range strings.Lines(functions) {
			if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "//") {
				lines++
			}
		}
	}
	if lines == 0 {
		return 0, fmt.Errorf("no file that matches %s has a function", pattern)
	}
	return lines, nil
}
