package delta

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have none

	"pgregory.net/rapid"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/sink"
	"fletch/local"
)

const berlin = "Europe/Berlin"

var (
	spark3 = info(`"engineInfo":"Apache-Spark/3.5.6 Delta-Lake/3.2.1"`)
	spark4 = info(`"engineInfo":"Apache-Spark/4.1.4 Delta-Lake/4.4.1"`)
	byTime = `{"protocol":{"minReaderVersion":1,"minWriterVersion":2}}` + "\n" +
		meta("", id+","+column("at", "timestamp")+","+column("seen", "timestamp"), "at")
	fromBerlin = `,"stats":` + toJSON(`{"minValues":{"seen":"2026-05-01T12:00:00.000+02:00"}}`)
)

func at(value string) string { return fmt.Sprintf(`,"partitionValues":{"at":%q}`, value) }

func utc(text string) time.Time { return must(time.Parse("2006-01-02 15", "2026-"+text)) }

type timed struct {
	ID int64
	At time.Time
}

// times returns the hours in UTC of the rows with odd IDs, and the job's warnings or its error.
func (l lake) times(t *testing.T, options ...Option) (hours, said string) {
	job, name := engine.NewJob("read"), string(l)
	rows := Read[timed](job, name, options...)
	all, err := local.Collect(t.Context(), rows)
	if err != nil {
		return "", err.Error()
	}
	var texts []string
	for _, r := range all {
		if r.ID%2 == 1 {
			texts = append(texts, fmt.Sprintf("%d@%d", r.ID, r.At.UTC().Hour()))
		}
	}
	slices.Sort(texts)
	listing := must(job.Program()[0].ListTable(t.Context(), exec.TableRequest{Name: name}))
	return strings.Join(texts, " "), strings.Join(listing.Warnings, "\n")
}

// put writes the ID 9 for some hours, and returns the job's warnings or its error.
func (l lake) put(t *testing.T, hours string, options ...sink.Option) string {
	var rows []timed
	for hour := range strings.SplitSeq(hours, ",") {
		rows = append(rows, timed{9, utc(hour)})
	}
	job := engine.NewJob("write")
	Write(engine.FromSlice(job, rows), string(l), options...)
	result, err := local.Run(t.Context(), job, local.Config{})
	if err != nil {
		return err.Error()
	}
	return strings.Join(result.Warnings, "\n")
}

// firstWrite returns the text of commit 1.
func (l lake) firstWrite() string {
	return string(must(os.ReadFile(filepath.Join(string(l), inLog(1, "json")))))
}

// says is expect, but an empty want allows no text.
func says(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) || want == "" && got != "" {
		t.Errorf("the job says %q, want %q", got, want)
	}
}

func TestReadLocalTimes(t *testing.T) {
	noon, july := at("2026-05-01 12:00:00"), at("2026-07-01T08:00:00.000000Z")
	plain, shown, zone := add("a", noon), add("a", noon, fromBerlin), ReadZone(berlin)
	is := func(hour string) Option { return Where("at", "=", utc(hour)) }
	for name, c := range map[string]struct {
		files      string
		options    []Option
		want, says string
	}{
		"unnamed":       {plain, nil, "", "has no time zone: add the option delta.ReadZone"},
		"UTC":           {plain, []Option{ReadZone("UTC")}, "1@12", ""},
		"microseconds":  {add("a", at("2026-05-01 12:00:00.000006")), nil, "", readZone},
		"named":         {shown + add("b", july), []Option{zone}, "1@10 3@8", ""},
		"offset":        {plain, []Option{ReadZone("GMT+8")}, "1@4", ""},
		"unknown":       {plain, []Option{ReadZone("Local")}, "", `"Local" is unknown`},
		"statistics":    {shown, nil, "", "+02:00 from UTC: add the option delta.ReadZone"},
		"directory":     {plain + add("at=2026-07-01%2003%253A00%253A00/b", july), nil, "", "-05:00 from UTC"},
		"overruled":     {shown, []Option{ReadZone("UTC")}, "1@12", "does not fit the zone UTC"},
		"pruned":        {plain + add("b", at("2026-05-01 10:00:00")), []Option{zone, is("05-01 10")}, "1@10", ""},
		"pruned in UTC": {plain, []Option{is("05-01 10")}, "", readZone},
		"far away":      {shown + add("b", july), []Option{is("07-01 08")}, "3@8", ""},
		"delta-rs":      {add("a", at("2026-05-01 12:00:00.000000")), nil, "1@12", ""},
		"repeated hour": {add("a", at("2026-10-25 02:00:00")), []Option{zone}, "1@0", "the earlier time"},
		"skipped hour":  {add("a", at("2026-03-29 02:00:00")), []Option{zone}, "1@1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			got, said := newLake(t, byTime+c.files).times(t, c.options...)
			if says(t, said, c.says); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
	l := newLake(t, byTime+shown, add("b", noon))
	expect(t, l.ids(), "[1 2 3 4]") // the job does not use the column
	expect(t, must(l.open()).Assumption, "from UTC, so it is shown as UTC")
	list := func(r exec.TableRequest, options ...Option) error {
		r.Name = string(l)
		_, err := Read[timed](engine.NewJob("list"), r.Name, options...).Job().Program()[0].ListTable(t.Context(), r)
		return err
	}
	check(list(exec.TableRequest{At: "version 0 of t"}, zone))
	expect(t, fmt.Sprint(list(exec.TableRequest{From: "version 0 of t"})), "+02:00 from UTC")
}

func TestWrittenTimes(t *testing.T) {
	const zoned, inUTC, inBerlin = "2026-05-01T10:00:00.000000Z", "2026-05-01 10:00:00", "2026-05-01 12:00:00"
	old := at("2026-04-01 12:00:00")
	for name, c := range map[string]struct{ log, zone, want, says string }{ // without want, the job fails
		"no other writer":      {"", "", zoned, ""},
		"only the option":      {"", berlin, inBerlin, ""},
		"Spark 3":              {spark3, "", "", ""},
		"Spark 3 in UTC":       {spark3, "UTC", inUTC, ""},
		"Spark 4":              {spark4, berlin, zoned, ""},
		"local values":         {add("a", old), "", "", ""},
		"evidence":             {add("a", old, fromBerlin), "", "", ""},
		"overruled":            {add("a", old, fromBerlin), "UTC", inUTC, "does not fit"},
		"upgraded":             {add("a", old) + add("b", at(zoned)), "", zoned, ""},
		"delta-rs":             {add("a", at(inUTC+".000000")), "", zoned, ""},
		"ours without tags":    {add("a", old) + add("fletch-b", at(zoned)), "", "", ""},
		"ours with the option": {add("a", old) + add("fletch-b", at(zoned)), berlin, inBerlin, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var options []sink.Option
			if c.zone != "" {
				options = append(options, WriteZone(c.zone))
			}
			l := newLake(t, byTime+c.log)
			if c.want == "" {
				says(t, l.put(t, "05-01 10"), "would miss the new rows: add the option "+writeZone)
				says(t, l.put(t, "05-01 10", sink.Replace()), writeZone)
				options, c.want = append(options, WriteZone(berlin)), inBerlin
			}
			says(t, l.put(t, "05-01 10", options...), c.says)
			expect(t, l.firstWrite(), at(c.want))
		})
	}
	l := newLake(t, byTime+spark3)
	says(t, l.put(t, "05-01 10", ReplacePartitions()), writeZone)
	says(t, l.put(t, "05-01 10", ReplacePartitions(), WriteZone("UTC")), "")
	expect(t, l.firstWrite(), at(inUTC))
}

func TestReplaceLocalTimes(t *testing.T) {
	var l lake
	replace := func(hours, zone, message, want string) {
		t.Helper()
		options := []sink.Option{ReplacePartitions()}
		if zone != "" {
			options = append(options, WriteZone(zone))
		}
		says(t, l.put(t, hours, options...), message)
		if got, said := l.times(t, ReadZone(berlin)); got != want {
			t.Errorf("the table has %q (%s), want %q", got, said, want)
		}
	}
	l = newLake(t, byTime+spark3+add("a", at("2026-05-01 10:00:00"))+add("b", at("2026-05-01 12:00:00"), fromBerlin)+
		add(c, at("2026-05-01T10:00:00.000000Z")))
	replace("05-01 10", "", "wrong rows: add the option delta.WriteZone", "1@8 3@10 5@10")
	replace("05-01 10", berlin, "", "1@8 9@10")
	replace("05-01 08", "", "+02:00 from UTC", "1@8 9@10") // the evidence is now in Fletch's file

	l = newLake(t, byTime+add("a", at("2026-05-01 10:00:00"))+add("b", at("2026-05-01 12:00:00"))) // without evidence
	replace("05-01 10", "", writeZone, "1@8 3@10")
	replace("05-01 10", berlin, "", "1@8 9@10")

	l = newLake(t, byTime+spark3+add("a", at("2026-10-25 02:00:00")))
	replace("10-25 00", berlin, "with rows of both times", "1@0")
	replace("10-25 01", berlin, "with rows of both times", "1@0")
	replace("10-25 00,10-25 01", berlin, "", "9@0 9@1")
	replace("10-25 00", berlin, "", "9@0 9@1")
	expect(t, l.firstWrite(), at("2026-10-25 02:00:00"))
	expect(t, l.firstWrite(), at("2026-10-25T01:00:00.000000Z")) // Spark would take its local time for the hour before
}

func TestLocalTimeArrivesDuringReplacement(t *testing.T) {
	l, job := newLake(t, byTime), engine.NewJob("write")
	rows := engine.Map(engine.FromSlice(job, []int64{9}), func(id int64) timed {
		l.commit(1, add("a", at("2026-05-01 10:00:00"), noChange))
		return timed{id, utc("05-01 10")}
	})
	Write(rows, string(l), ReplacePartitions())
	_, err := local.Run(t.Context(), job, local.Config{})
	expect(t, fmt.Sprint(err), "run the job again with the option delta.WriteZone")
	expect(t, l.ids(), "[1 2]")
}

func TestMicrosecondsOfDeltaRSNeedNoZone(t *testing.T) {
	const ofSpark, ofDeltaRS = "part-00000-5f3c.c000.snappy.parquet", "part-00000-5f3c-c000.snappy.parquet"
	for name, want := range map[string]string{ofSpark: "has no time zone", ofDeltaRS: ""} {
		l := newLake(t, byTime+add(name, at("2026-05-01 12:00:00.000006")))
		l.write(name, dataFiles["a"])
		_, said := l.times(t)
		says(t, said, want)
		says(t, l.put(t, "05-01 10", ReplacePartitions()), want)
	}
}

func TestNamedRunIsRepeatedWithTheZone(t *testing.T) {
	l := newLake(t, byTime+add("a", at("2026-05-01 12:00:00"), fromBerlin))
	run := func(options ...sink.Option) error {
		job := engine.NewJob("write")
		Write(engine.FromSlice(job, []timed{{9, utc("05-01 10")}}), string(l), append(options, ReplacePartitions())...)
		_, err := local.Run(t.Context(), job, local.Config{RunID: "monday"})
		return err
	}
	expect(t, fmt.Sprint(run()), writeZone)
	check(run(WriteZone(berlin)))
	expect(t, l.ids(), "[9]")
}

func TestOwnLocalTimesNeedNoZone(t *testing.T) {
	l := newLake(t, strings.Replace(byTime, `"configuration":{`, `"configuration":{"delta.checkpointInterval":"1",`, 1))
	says(t, l.put(t, "05-01 10", WriteZone(berlin)), "")
	l.commit(0, missing)
	l.commit(1, missing)
	if got, said := l.times(t); got != "9@10" || said != "" {
		t.Errorf("got %q and %q", got, said)
	}
}

func TestInstants(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		names := []string{berlin, "America/Sao_Paulo", "Australia/Lord_Howe", "Pacific/Apia", "Pacific/Auckland"}
		zone := must(loadZone(rapid.SampledFrom(names).Draw(t, "zone")))
		change, _ := time.Unix(rapid.Int64Range(1e9, 2e9).Draw(t, "second"), 0).In(zone).ZoneBounds()
		for step := -30 * time.Hour; step < 30*time.Hour; step += 15 * time.Minute {
			want := change.Add(step).UTC()
			first, last := instants(want.Add(offsetAt(want, zone)), zone)
			sameClock := first.In(zone).Format(localLayout) == last.In(zone).Format(localLayout)
			if !first.Equal(want) && !last.Equal(want) || first.After(last) || !sameClock {
				t.Fatalf("%v has become %v or %v", want, first, last)
			}
		}
	})
}

// The texts are those of Spark 3.5.
func TestSpelling(t *testing.T) {
	for typ, texts := range map[string]string{
		"double":         "0.0,-0.0,1.0,0.001,9.99E-4,9999999.0,1.0E7,-1.2345E100,4.9E-324,NaN,Infinity,-Infinity",
		"float":          "0.1,0.001,1.0E-4,100.0,3.4028235E38,1.4E-45",
		"decimal(20,10)": "0E-10,-1E-10,1.000E-7,0.0000010000,-1.5000000000",
		"decimal(9,6)":   "0.000000,0.000001",
		"timestamp_ntz":  "0001-01-01 00:00:00,2026-05-01 10:00:00.12,1969-12-31 23:59:59.999999",
	} {
		f := primitive(typ)
		f.Stored, f.Local = []string{"p"}, true
		for want := range strings.SplitSeq(texts, ",") {
			add := &addRecord{PartitionValues: map[string]*string{}}
			spelling{zone: time.UTC, exponents: true}.set(add, f, must(f.Parse(want)))
			if got := *add.PartitionValues["p"]; got != want {
				t.Errorf("%s: got %s, want %s", typ, got, want)
			}
		}
	}
}
