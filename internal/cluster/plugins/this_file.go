package plugins

import (
	"os"
	"strings"
	"sync"

	"fletch/internal/base/sys/platform"
)

// ThisFile is the file of this program. On Linux, that holds even if it was replaced or removed meanwhile.
var ThisFile = platform.Executable()

// sumVariable has the FileVersion of a program, a colon, and the program's SHA-256.
const sumVariable = "_FLETCH_PROGRAM_SUM"

// ThisSum returns the SHA-256 of this program's file. The first call reads the whole file, unless the process was
// started with SumVariable.
func ThisSum() (string, error) { return thisSum() }

var thisSum = sync.OnceValues(func() (string, error) { return programSum(ThisFile) })

func programSum(path string) (string, error) {
	if version, err := FileVersion(path); err == nil {
		if sum, ok := strings.CutPrefix(os.Getenv(sumVariable), version+":"); ok && checkSum(sum) == nil {
			return sum, nil
		}
	}
	sum, _, err := Sum(path)
	return sum, err
}

// SumVariable hashes a program, and returns a variable (NAME=value) that saves the program's processes from doing the
// same. A process that runs another file, or a later version of this one, ignores it.
func SumVariable(path string, hash func(path string) (string, error)) (string, error) {
	version, err := FileVersion(path) // first, so that a change during the hashing voids the variable
	if err != nil {
		return "", err
	}
	sum, err := hash(path)
	if err != nil {
		return "", err
	}
	return sumVariable + "=" + version + ":" + sum, nil
}
