package dirs

import (
	"errors"
	"fmt"

	"fletch/engine/plan"
	"fletch/engine/plan/where"
	"fletch/fault"
)

// Choose returns the files whose directories match the conditions of a format's option InDirectories. The listing has already excluded the
// others, unless it came from a master that does not support conditions. It is an error if the directories of a file do not decide a
// condition.
func Choose(files []plan.FileRange, conditions []where.Condition) ([]plan.FileRange, error) {
	if len(conditions) == 0 {
		return files, nil
	}
	var chosen []plan.FileRange
	for _, f := range files {
		switch open, match := where.Below(conditions, f.Path); {
		case !match:
		case len(open) > 0:
			return nil, fault.WithClass(fault.User, fmt.Errorf("%s is below no directory that names the column %s, on which InDirectories has a condition", f.Path, open[0].Column))
		default:
			chosen = append(chosen, f)
		}
	}
	return chosen, nil
}

// Selection is the part of a format's options that says which files to read.
type Selection struct {
	Patterns    []string
	Directories []where.Condition
	Err         error // from invalid options
}

// InDirectories adds a condition on directories.
func (s *Selection) InDirectories(column, comparison string, values []any) {
	c, err := where.New(column, comparison, values)
	s.Directories, s.Err = append(s.Directories, c), errors.Join(s.Err, err)
}
