// Package main finds the days on which weather stations broke their heat records.
package main

import (
	"flag"
	"iter"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/local"
)

type reading struct {
	Station string
	Day     engine.Date
	Celsius engine.Optional[float64]
}

type station struct{ ID, Name string }

// record is a day that was hotter than all earlier ones at a station.
type record struct {
	Name    string
	Day     engine.Date
	Celsius float64
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("weather", flag.ContinueOnError)
	readingFiles := flags.String("readings", "", "CSV files with the columns station, day and celsius")
	stationFiles := flags.String("stations", "", "CSV files with the columns id and name")
	output := flags.String("output", "", "directory for the records; unknown stations go to OUTPUT-unknown")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("weather")
	readings := engine.Process(csvio.Read[reading](job, *readingFiles), byStation)
	stations := engine.KeyBy(csvio.Read[station](job, *stationFiles), func(s station) string { return s.ID })

	// The reducer has a side input, sorted values and two outputs.
	oldestFirst := engine.Asc(func(r reading) engine.Date { return r.Day })
	records, unknown := engine.ProcessGroups2(readings, findRecords(engine.NewLookup(stations)), oldestFirst)

	// Part 0 has the records that were set in a January, and so on.
	month := func(r record) int { return int(r.Day.Month()) - 1 }
	hottestFirst := engine.Desc(func(r record) float64 { return r.Celsius })
	csvio.Write(engine.PartitionBy(records, 12, month, hottestFirst), *output)
	csvio.Write(unknown, *output+"-unknown")
	return job, nil
}

// byStation is the mapper.
func byStation(t *engine.Task, r reading, emit func(engine.KV[string, reading])) error {
	if !r.Celsius.Valid {
		t.Add("missing readings", 1)
		return nil
	}
	emit(engine.Pair(r.Station, r))
	return nil
}

type reducer = func(*engine.Task, string, iter.Seq[reading], func(record), func(reading)) error

// findRecords returns the reducer. A station's first reading is its first record.
func findRecords(stations engine.Lookup[string, station]) reducer {
	return func(t *engine.Task, id string, days iter.Seq[reading], records func(record), unknown func(reading)) error {
		s, isKnown := stations.Get(t, id)
		if !isKnown {
			t.Add("unknown stations", 1)
			for r := range days {
				unknown(r)
			}
			return nil
		}
		var hottest engine.Optional[float64]
		for r := range days {
			if !hottest.Valid || r.Celsius.Value > hottest.Value {
				hottest = r.Celsius
				records(record{s.Name, r.Day, hottest.Value})
			}
		}
		return nil
	}
}

func main() { local.Main(Job) }
