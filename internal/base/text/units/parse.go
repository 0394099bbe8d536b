package units

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// sizeUnits has longer names first, because some of them end with a shorter one.
var sizeUnits = []struct {
	name  string
	bytes float64
}{
	{"kib", 1 << 10}, {"mib", 1 << 20}, {"gib", 1 << 30}, {"tib", 1 << 40},
	{"kb", 1e3}, {"mb", 1e6}, {"gb", 1e9}, {"tb", 1e12},
	{"k", 1 << 10}, {"m", 1 << 20}, {"g", 1 << 30}, {"t", 1 << 40}, {"b", 1}, {"", 1},
}

// ParseSize parses a number of bytes with a unit: 512MiB, 1.5 GB, 64k (of 1024), 1000.
func ParseSize(s string) (int64, error) {
	lower := strings.ToLower(strings.TrimSpace(s))
	for _, u := range sizeUnits {
		number, ok := strings.CutSuffix(lower, u.name)
		if !ok {
			continue
		}
		n, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
		if err != nil || !(n > 0) || n*u.bytes > 1<<60 || n*u.bytes < 1 {
			break
		}
		return int64(n * u.bytes), nil
	}
	return 0, fmt.Errorf("%q is not a size: use a number with a unit, such as 512MiB", s)
}

// ParseSizeWithin parses the value of a setting with limits. Its errors say what is wanted, and don't repeat the value.
func ParseSizeWithin(s string, least, most int64) (int64, error) {
	n, err := ParseSize(s)
	switch {
	case err != nil:
		return 0, errors.New("want a size with its unit, such as 512MiB or 2GB")
	case n < least:
		return 0, fmt.Errorf("want at least %s", Exact(least))
	case n > most:
		return 0, fmt.Errorf("want at most %d MiB", most>>20)
	}
	return n, nil
}
