package suite

import (
	"fmt"
	"strings"

	"fletch/internal/base/text/units"
)

// size formats an amount of data for the name of a row: 1 GB, 2.5 MB.
func size(bytes int64) string { return strings.Replace(units.Bytes(bytes), ".0 ", " ", 1) }

// memorySize formats an amount of memory for the name of a row: 256 MiB, 4 GiB.
func memorySize(bytes int64) string { return strings.Replace(units.Memory(bytes), ".0 ", " ", 1) }

// count returns a number of rows as text.
func count(n int64) string {
	if n >= 1e6 {
		return fmt.Sprintf("%.3g million", float64(n)/1e6)
	}
	return fmt.Sprint(n)
}
