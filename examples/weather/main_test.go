package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/examples/internal/exampletest"
	"fletch/local"
	"fletch/test/seed"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// result is what the job should write and count.
type result struct {
	months   [12][]record
	unknown  []reading
	counters map[string]int64
}

// plainLoop computes the result without the engine.
func plainLoop(readings []reading, names map[string]string) result {
	want := result{counters: map[string]int64{}}
	hottest, unknown := map[string]float64{}, map[string]bool{}
	byDay := func(a, b reading) int { return cmp.Compare(a.Day, b.Day) }
	for _, r := range slices.SortedStableFunc(slices.Values(readings), byDay) {
		before, hasRecord := hottest[r.Station]
		switch {
		case !r.Celsius.Valid:
			want.counters["missing readings"]++
		case names[r.Station] == "":
			unknown[r.Station] = true
			want.unknown = append(want.unknown, r)
		case !hasRecord || r.Celsius.Value > before:
			hottest[r.Station] = r.Celsius.Value
			month := &want.months[r.Day.Month()-1]
			*month = append(*month, record{names[r.Station], r.Day, r.Celsius.Value})
		}
	}
	want.counters["unknown stations"] = int64(len(unknown))
	return want
}

func lineOf(r reading) string {
	if !r.Celsius.Valid {
		return fmt.Sprintf("%s,%v,\n", r.Station, r.Day)
	}
	return fmt.Sprintf("%s,%v,%v\n", r.Station, r.Day, r.Celsius.Value)
}

// generate writes random input, in which no temperature repeats, and returns the job's arguments.
func generate(t *testing.T) (args []string, want result) {
	t.Helper()
	random := seed.Rand(t)
	names := map[string]string{}
	stationText := "id,name\n"
	for i := range 190 {
		id := fmt.Sprint("S", i)
		names[id] = fmt.Sprint("Station ", i)
		stationText += id + "," + names[id] + "\n"
	}
	var readings []reading
	var text strings.Builder
	text.WriteString("station,day,celsius\n")
	for _, n := range random.Perm(40_000) {
		r := reading{Station: fmt.Sprint("S", random.IntN(200)), Day: engine.NewDate(1990, 1, 1+random.IntN(3000))}
		if random.IntN(20) > 0 {
			r.Celsius = engine.Some(float64(n-15_000) / 512)
		}
		readings = append(readings, r)
		text.WriteString(lineOf(r))
	}
	for flag, content := range map[string]string{"readings": text.String(), "stations": stationText} {
		path := filepath.Join(t.TempDir(), flag+".csv")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, "--"+flag, path)
	}
	return args, plainLoop(readings, names)
}

func TestAgainstPlainLoop(t *testing.T) {
	args, want := generate(t)
	var unknown []string
	for _, r := range want.unknown {
		unknown = append(unknown, lineOf(r))
	}
	slices.Sort(unknown)
	isHeader := func(line string) bool { return line == "Station,Day,Celsius\n" }
	for _, files := range exampletest.SameBytes(t, Job, args...) {
		for month, records := range want.months {
			slices.SortFunc(records, func(a, b record) int { return cmp.Compare(b.Celsius, a.Celsius) })
			text := "Name,Day,Celsius\n"
			for _, r := range records {
				text += fmt.Sprintf("%s,%v,%v\n", r.Name, r.Day, r.Celsius)
			}
			if got := string(files[fmt.Sprintf("out/part-%05d.csv", month)]); got != text {
				t.Errorf("part %d is\n%s\nwant\n%s", month, got, text)
			}
		}
		got := slices.DeleteFunc(slices.Sorted(strings.Lines(files.Text("out-unknown"))), isHeader)
		if !slices.Equal(got, unknown) {
			t.Errorf("%d readings of unknown stations, want %d", len(got), len(unknown))
		}
	}
}

func TestCounters(t *testing.T) {
	args, want := generate(t)
	job, err := Job(append(args, "--output", filepath.Join(t.TempDir(), "out")))
	if err != nil {
		t.Fatal(err)
	}
	done, err := local.Run(t.Context(), job, local.Config{})
	if err != nil || !maps.Equal(done.Counters, want.counters) {
		t.Errorf("the counters are %v, want %v: %v", done.Counters, want.counters, err)
	}
}

// TestReadme checks the part that the README shows.
func TestReadme(t *testing.T) {
	files := exampletest.Run(t, Job, local.Config{}, "--readings", "data/readings.csv", "--stations", "data/stations.csv")
	readme, err := os.ReadFile("README.md")
	if july := string(files["out/part-00006.csv"]); err != nil || !strings.Contains(string(readme), ".csv\n"+july+"```") {
		t.Errorf("the README does not show\n%s%v", july, err)
	}
}

func TestStrayArgument(t *testing.T) {
	if _, err := Job([]string{"foo"}); err == nil {
		t.Error("a stray argument is accepted")
	}
}
