package timetext

import (
	"cmp"
	"fmt"
	"regexp"
	"time"
)

// fixedZone matches the names of zones with one offset, such as GMT+08:00.
var fixedZone = regexp.MustCompile(`^(?:UTC|GMT|UT)?([+-])(\d\d?)(?::?(\d\d))?(?::?(\d\d))?$`)

// javaAliases has the common names that mean another zone to Java: its abbreviations, and zones that the time zone
// database has merged, although some systems keep their own history.
var javaAliases = map[string]string{
	"AET": "Australia/Sydney", "BET": "America/Sao_Paulo", "CST": "America/Chicago", "CTT": "Asia/Shanghai",
	"ECT": "Europe/Paris", //nolint:misspell // Java's name
	"IST": "Asia/Kolkata", "JST": "Asia/Tokyo", "PST": "America/Los_Angeles", "UT": "UTC", "Z": "UTC",

	"Europe/Amsterdam": "Europe/Brussels", "Europe/Luxembourg": "Europe/Brussels",
	"Europe/Copenhagen": "Europe/Berlin", "Europe/Oslo": "Europe/Berlin", "Europe/Stockholm": "Europe/Berlin",
	"Europe/Ljubljana": "Europe/Belgrade", "Europe/Zagreb": "Europe/Belgrade", "Asia/Kuala_Lumpur": "Asia/Singapore",
}

// JavaZone finds a time zone by the name that Java, and so Spark, has for it. It returns false if this machine does not
// know the zone. The empty name stands for UTC.
func JavaZone(name string) (*time.Location, bool) {
	if m := fixedZone.FindStringSubmatch(name); m != nil {
		offset, err := time.ParseDuration(fmt.Sprintf("%s%sh0%sm0%ss", m[1], m[2], m[3], m[4]))
		return time.FixedZone(name, int(offset.Seconds())), err == nil && offset.Abs() <= MaxJavaOffset
	}
	zone, err := time.LoadLocation(cmp.Or(javaAliases[name], name))
	return zone, err == nil && zone != time.Local
}

// MaxJavaOffset is the most by which Java lets a zone differ from UTC.
const MaxJavaOffset = 18 * time.Hour
