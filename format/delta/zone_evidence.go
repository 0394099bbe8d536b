package delta

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"fletch/format/internal/table"
	"fletch/internal/base/files/fileref"
	"fletch/internal/base/text/timetext"
)

// observe looks at a file for partitionTimes.evidence.
func (p *partitionTimes) observe(a *fileAction) {
	if len(p.columns) > 0 && p.evidence == "" {
		p.evidence = p.evidenceIn(a)
	}
}

func (p *partitionTimes) evidenceIn(a *fileAction) string {
	shown := p.timesInStatistics(a)
	for _, i := range p.columns {
		shown = append(shown, timeOfPartition(a, p.schema.partitions[i]))
	}
	for _, t := range shown {
		// UTC proves nothing, because many writers use it wherever they run. Statistics omit the seconds of an offset.
		offset := offsetAt(t, t.Location())
		if offset != 0 && (offset-offsetAt(t, cmp.Or(p.zone, time.UTC))).Abs() >= time.Minute {
			return fmt.Sprintf("the file %.200q was written at the offset %s from UTC", a.Path, t.Format("-07:00"))
		}
	}
	return ""
}

// timesInStatistics returns the bounds of the first timestamp column that has any. Spark writes them in its zone.
func (p *partitionTimes) timesInStatistics(a *fileAction) (bounds []time.Time) {
	if len(p.clues) == 0 {
		return nil
	}
	stats := []byte(orZero(a.Stats))
	for _, values := range [][]byte{member(stats, "minValues"), member(stats, "maxValues")} {
		for _, path := range p.clues {
			if t, err := time.Parse(`"`+time.RFC3339+`"`, string(valueAt(values, path...))); err == nil {
				bounds = append(bounds, t)
				break
			}
		}
	}
	return bounds
}

// timeOfPartition returns a partition value in the zone of its writer, if the file has it both as a local time and in
// UTC. Otherwise it returns zero. Since Delta Lake 3.3, Spark has the local time only in the name of the directory.
func timeOfPartition(a *fileAction, f *table.Field) time.Time {
	text := partitionValue(a.PartitionValues, f.Stored[0])
	meant, known := taggedTime(a, f)
	if _, rest, inPath := strings.Cut("/"+a.Path, "/"+f.Stored[0]+"="); inPath && hasZone(text) {
		meant, known = timetext.ParseUTC([]byte(text))
		directory, _, _ := strings.Cut(rest, "/")
		text = fileref.Unescape(fileref.Unescape(directory)) // as a name, and again as a URI
	}
	local, valid := timetext.ParseUTC([]byte(text))
	if offset := local.Sub(meant); known && valid && offset.Abs() <= timetext.MaxJavaOffset {
		return meant.In(time.FixedZone("", int(offset.Seconds())))
	}
	return time.Time{}
}

// explain says why a job needs to name the zone.
func (p *partitionTimes) explain(d *doubt) string {
	if p.evidence == "" {
		return d.String()
	}
	return fmt.Sprintf("%v, and %s", d, p.evidence)
}

// contradictsOption reports whether the job relies on a zone that does not fit the evidence. The option still counts,
// because a table may have writers in several zones.
func (p *partitionTimes) contradictsOption() bool { return p.applied && p.evidence != "" }

func (p *partitionTimes) contradiction(option string) string {
	return fmt.Sprintf("%s, which does not fit the zone %s: check the option %s", p.evidence, p.zone, option)
}
