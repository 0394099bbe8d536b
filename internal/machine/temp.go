package machine

import "fmt"

// TempError adds the remedy to a failure to create something in os.TempDir, which is read-only in many containers.
func TempError(err error) error {
	return fmt.Errorf("%w: set TMPDIR to a writable directory", err)
}
