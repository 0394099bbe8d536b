package delta

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"fletch/format/internal/table"
	"fletch/internal/base/text/timetext"
)

const (
	readZone, writeZone = "delta.ReadZone", "delta.WriteZone"

	// The layouts of partition values. Before Delta Lake 3.3, Spark uses the first for both types of timestamp.
	localLayout = "2006-01-02 15:04:05.999999"
	utcLayout   = "2006-01-02T15:04:05.000000Z"

	// timeTag and a column's physical name make the tag in which Fletch records what it means by a local time.
	timeTag = "fletch.time."
)

func loadZone(name string) (*time.Location, error) {
	zone, known := timetext.JavaZone(name)
	if !known || name == "" {
		return nil, fmt.Errorf("the time zone %.60q is unknown: name one such as Europe/Berlin, UTC or +08:00, "+
			"or install tzdata on this machine", name)
	}
	return zone, nil
}

func zoneAdvice(option string) string {
	return "the option " + option + `, with Spark's session time zone, such as "UTC" or "Europe/Berlin"`
}

// partitionTimes interprets the partition values of the type timestamp. One without a zone is in the local time of its
// writer, which the table does not record.
type partitionTimes struct {
	schema  *schema
	zone    *time.Location // that the job has named, or nil
	columns []int          // in schema.partitions
	clues   [][]string     // the paths of the statistics that may show a writer's zone

	// evidence is a clause that shows another zone than the named one, or else than UTC. It may be empty.
	evidence string
	applied  bool // a value was taken to be in the named zone
}

// newPartitionTimes leaves the columns that are not used in UTC.
func newPartitionTimes(s *snapshot, used func(*table.Field) bool) *partitionTimes {
	p := &partitionTimes{schema: s.schema, zone: s.zone}
	for i, f := range s.schema.partitions {
		if isInstant(f) && used(f) {
			p.columns = append(p.columns, i)
		}
	}
	table.Walk(s.schema.Fields, func(f *table.Field) {
		if clue := s.schema.statsPaths[f]; isInstant(f) && clue != nil && !slices.Contains(s.schema.partitions, f) {
			p.clues = append(p.clues, clue)
		}
	})
	return p
}

func isInstant(f *table.Field) bool { return f.Kind == table.Timestamp && !f.Local }

// constants returns the partition values of a file, and those of them that may stand for other times.
func (p *partitionTimes) constants(a *fileAction) (constants []table.Constant, doubts []doubt) {
	constants = p.schema.constants(a.PartitionValues)
	for _, i := range p.columns {
		f, c := p.schema.partitions[i], &constants[i]
		text := partitionValue(a.PartitionValues, f.Stored[0])
		if len(c.Value) == 0 || hasZone(text) {
			continue
		}
		d := doubt{column: f, local: f.Time(c.Value)}
		switch meant, tagged := taggedTime(a, f); {
		case tagged:
			c.Value = f.Int(meant.UnixMicro())
		case p.zone != nil:
			d.first, d.last = instants(d.local, p.zone)
			c.Value, d.twice, p.applied = f.Int(d.first.UnixMicro()), true, true
		case !meansUTC(a, text) || p.evidenceIn(a) != "":
			d.first, d.last = d.local.Add(-timetext.MaxJavaOffset), d.local.Add(timetext.MaxJavaOffset)
		}
		if !d.first.Equal(d.last) {
			doubts = append(doubts, d)
		}
	}
	return constants, doubts
}

func hasZone(text string) bool {
	_, clock, _ := strings.Cut(text, ":")
	return strings.Trim(clock, "0123456789:.") != ""
}

// meansUTC recognises a time of delta-rs or the Delta Kernel, whose fractions always have six digits. Spark never ends
// a fraction with a zero. In a partitioned table, it ends a file's name with .c000.*, where delta-rs has -c000.*.
func meansUTC(a *fileAction, text string) bool {
	if len(text) != len(localLayout) {
		return false
	}
	return strings.HasSuffix(text, "0") || strings.Contains(path.Base(a.Path), "-c000.")
}

func taggedTime(a *fileAction, f *table.Field) (time.Time, bool) {
	text := a.Tags[timeTag+f.Stored[0]]
	if text == nil {
		return time.Time{}, false
	}
	t, err := time.Parse(utcLayout, *text)
	return t, err == nil
}

// instants returns the times at which the clocks of a zone show a local time, which is given as if it were in UTC. They
// differ when the clocks are set back. Like Java, it gives a time that the clocks skip the offset from before.
func instants(local time.Time, zone *time.Location) (first, last time.Time) {
	first = local.Add(-offsetAt(local.Add(-timetext.MaxJavaOffset), zone))
	last = local.Add(-offsetAt(local.Add(timetext.MaxJavaOffset), zone))
	switch {
	case local.Sub(last) != offsetAt(last, zone):
		return first, first
	case local.Sub(first) != offsetAt(first, zone):
		return last, last
	}
	return first, last
}

func offsetAt(t time.Time, zone *time.Location) time.Duration {
	_, seconds := t.In(zone).Zone()
	return time.Duration(seconds) * time.Second
}

// doubt is a partition value that may stand for several times.
type doubt struct {
	column      *table.Field
	local       time.Time
	first, last time.Time
	twice       bool // it is one of these two; otherwise the zone is unknown, and it may be any between them
}

// allows reports whether a value is one of the two times.
func (d *doubt) allows(v table.Value) bool {
	t := d.column.Time(v)
	return v != nil && (t.Equal(d.first) || t.Equal(d.last))
}

func (d *doubt) String() string {
	value := fmt.Sprintf("the partition value %q of column %.100q", d.local.Format(localLayout), d.column.Name)
	if d.twice {
		const layout = time.RFC3339Nano
		return fmt.Sprintf("%s stands for both %s and %s", value, d.first.Format(layout), d.last.Format(layout))
	}
	return value + " has no time zone"
}
