// Package units formats sizes, counts and lists for people, and parses the sizes that they type.
package units

import (
	"fmt"
	"strconv"
	"strings"
)

// Bytes formats a size with a decimal unit: 850 B, 1.2 GB.
func Bytes(n int64) string {
	return scale(n, 1000, [...]string{" B", " kB", " MB", " GB", " TB", " PB", " EB"})
}

// Memory formats a size with a binary unit, as memory limits are given: 850 B, 1.5 MiB.
func Memory(n int64) string {
	return scale(n, 1024, [...]string{" B", " KiB", " MiB", " GiB", " TiB", " PiB", " EiB"})
}

// Exact formats a limit of a setting as it could be typed: a multiple of 1 KiB.
func Exact(n int64) string {
	if n%(1<<20) == 0 {
		return fmt.Sprintf("%d MiB", n>>20)
	}
	return fmt.Sprintf("%d KiB", n>>10)
}

// Count formats a number of things: 850, 12.3 M.
func Count(n int64) string {
	return scale(n, 1000, [...]string{"", " k", " M", " G", " T", " P", " E"})
}

// Number formats a non-negative number, with one decimal if it is below 100.
func Number(value float64) string {
	if value < 99.95 {
		return strconv.FormatFloat(value, 'f', 1, 64)
	}
	return strconv.FormatFloat(value, 'f', 0, 64)
}

func scale(n, base int64, units [7]string) string {
	if -base < n && n < base {
		return strconv.FormatInt(n, 10) + units[0]
	}
	value, unit, sign := float64(n), 0, ""
	if n < 0 {
		value, sign = -value, "-"
	}
	for value >= float64(base)-0.5 && unit < len(units)-1 {
		value, unit = value/float64(base), unit+1
	}
	return sign + Number(value) + units[unit]
}

// Plural joins a number, which may be formatted already, and its noun: 1 task, 12.3 M rows.
func Plural[N int | int64 | string](n N, noun string) string {
	if number := fmt.Sprint(n); number != "1" {
		return number + " " + noun + "s"
	}
	return "1 " + noun
}

// List joins the first few names, and counts the others: a, b and 3 more.
func List(names []string, most int) string {
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}
