package sink_test

import (
	"cmp"
	"context"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/local"
)

// order is a record whose nested types vary.
type order[User, Item any] struct {
	Day    string
	User   User
	Items  []Item
	Labels map[string]Item
}

type (
	narrow  struct{ ID int64 }
	wide    struct{ ID, Cents int64 }
	renamed struct{ ID, Amount int64 }
	retyped struct {
		ID    int64
		Cents bool
	}
	either struct {
		ID    int64
		Cents engine.Optional[int64]
	}
	wideOrder = order[wide, wide]
)

func orderOf[User, Item any](user User, item Item) order[User, Item] {
	return order[User, Item]{"d1", user, []Item{item}, map[string]Item{"a": item}}
}

// lake runs jobs on directories of one format.
type lake struct {
	*testing.T
	format string
}

func eachFormat(t *testing.T, test func(lake)) {
	t.Helper()
	for _, format := range []string{"parquet", "arrow", "csv", "jsonl"} {
		t.Run(format, func(t *testing.T) {
			t.Chdir(t.TempDir())
			test(lake{t, format})
		})
	}
}

func readLake[T any](l lake, job *engine.Job, dir string) engine.Dataset[T] {
	switch l.format {
	case "parquet":
		return parquetio.Read[T](job, dir, parquetio.Partial())
	case "arrow":
		return arrowio.Read[T](job, dir)
	case "csv":
		return csvio.Read[T](job, dir, csvio.Partial())
	}
	return jsonio.Read[T](job, dir)
}

// writeLake runs a job, and returns its error or its warnings.
func writeLake[T any](l lake, job *engine.Job, rows engine.Dataset[T], dir string, options ...sink.Option) string {
	switch l.format {
	case "parquet":
		parquetio.WriteWith(rows, dir, options...)
	case "arrow":
		arrowio.WriteWith(rows, dir, options...)
	case "csv":
		csvio.WriteWith(rows, dir, options...)
	case "jsonl":
		jsonio.WriteWith(rows, dir, append(options, sink.Gzip())...)
	}
	summary, err := runQuickly(l.T, job, local.Config{})
	if err != nil {
		return "error: " + err.Error()
	}
	return strings.Join(summary.Warnings, "\n")
}

func appendRows[T any](l lake, dir string, rows ...T) string {
	job := engine.NewJob("append")
	return writeLake(l, job, engine.FromSlice(job, rows), dir, sink.Append())
}

func copyAs[T any](l lake, from, to string) string {
	job := engine.NewJob("copy")
	return writeLake(l, job, readLake[T](l, job, from), to, sink.Replace(), sink.CopyOf(from))
}

// says checks that a job has said all of the phrases, or nothing if there are none.
func (l lake) says(got string, phrases ...string) {
	l.Helper()
	lacks := slices.ContainsFunc(phrases, func(p string) bool { return !strings.Contains(got, p) })
	if lacks || len(phrases) == 0 && got != "" || strings.HasPrefix(got, "error") != slices.Contains(phrases, "error") {
		l.Errorf("the job says %q, want %q", got, phrases)
	}
}

func (l lake) parts() []string {
	parts, _ := filepath.Glob("lake/part-*")
	return parts
}

func TestCompactionKeepsColumns(t *testing.T) {
	eachFormat(t, func(l lake) {
		appendRows(l, "lake", narrow{1})
		l.says(appendRows[either](l, "lake"))
		l.says(copyAs[narrow](l, "lake", "lake")) // a part without rows loses nothing

		l.says(appendRows(l, "lake", either{2, engine.Some[int64](5)}))
		l.says(appendRows(l, "lake", either{ID: 3}))
		before := l.parts()
		l.says(copyAs[narrow](l, "lake", "lake"), "error", `"Cents"`, before[1], "Map the records")
		if !slices.Equal(l.parts(), before) {
			l.Errorf("the parts are %q, want %q", l.parts(), before)
		}
		l.says(copyAs[narrow](l, "lake", "copy"), `"Cents"`, "the copy may lack")
		l.says(copyAs[either](l, "lake", "lake"))

		appendRows(l, "nested", orderOf(wide{1, 5}, wide{2, 5}))
		l.says(copyAs[order[narrow, wide]](l, "nested", "nested"), "error", `"User.Cents"`)
		l.says(copyAs[order[wide, narrow]](l, "nested", "nested"), "error", `"Items.Cents", "Labels.value.Cents"`)
		l.says(copyAs[wideOrder](l, "nested", "nested"))
	})
}

func TestCompactionDropsColumnOnPurpose(t *testing.T) {
	eachFormat(t, func(l lake) {
		appendRows(l, "lake", wide{1, 5})
		job := engine.NewJob("drop")
		rows := engine.Map(readLake[wide](l, job, "lake"), func(w wide) narrow { return narrow{w.ID} })
		l.says(writeLake(l, job, rows, "lake", sink.Replace(), sink.CopyOf("lake")))
		l.says(copyAs[narrow](l, "lake", "lake"))
	})
}

// TestAppendRefusesRenamedMemberThatRecordsOmit renames members of which the latest part shows no trace.
func TestAppendRefusesRenamedMemberThatRecordsOmit(t *testing.T) {
	type (
		before struct {
			Cents int64 `json:"cents,omitempty"`
		}
		after struct {
			Cents int64 `json:"amount,omitempty"`
		}
		required struct {
			Cents int64  `json:"cents"`
			Note  string `json:"note,omitempty"`
		}
		invoice[Fee any] struct {
			Fees []Fee `json:"fees"`
		}
	)
	t.Chdir(t.TempDir())
	l, store := lake{t, "jsonl"}, new(objecttest.Memory)
	object.Register("omits", func(context.Context, string, url.Values) (object.Client, error) { return store, nil })
	for _, dir := range []string{"lake", "omits://b/d/lake"} {
		l.says(appendRows(l, dir, invoice[before]{[]before{{5}}}))
		l.says(appendRows(l, dir, invoice[before]{}))
		l.says(appendRows(l, dir, invoice[after]{[]after{{6}}}), "error", `it adds "fees.amount"; it lacks "fees.cents"`)
		l.says(appendRows(l, dir, invoice[required]{[]required{{Cents: 7}}}))
	}
	job := engine.NewJob("create")
	l.says(writeLake(l, job, engine.FromSlice(job, []before{{}}), "created"))
	l.says(appendRows(l, "created", after{6}), "error", `it adds "amount"; it lacks "cents"`)
}

func TestCompactionWithSecondSource(t *testing.T) {
	t.Chdir(t.TempDir())
	l := lake{t, "jsonl"}
	appendRows(l, "lake", wide{1, 5})
	appendRows(l, "other", wide{2, 5})
	compact := func(narrowly, fully string) string {
		job := engine.NewJob("union")
		ids := engine.Map(readLake[narrow](l, job, narrowly), func(n narrow) wide { return wide{ID: n.ID} })
		rows := engine.Union(ids, readLake[wide](l, job, fully))
		return writeLake(l, job, rows, "lake", sink.Replace(), sink.CopyOf("lake"))
	}
	l.says(compact("other", "lake"))
	l.says(compact("lake", "lake"), "the copy may lack")
	l.says(compact("lake", "lake/*.gz"), "the copy may lack")
	l.says(compact("lake", l.parts()[0]), "error")
	l.says(compact("lake", "o*/*.gz"), "error")

	appendRows(l, "twice", wide{1, 5})
	job := engine.NewJob("twice")
	rows := engine.Union(readLake[narrow](l, job, "twice"), readLake[narrow](l, job, "twice"))
	l.says(writeLake(l, job, rows, "twice", sink.Replace(), sink.CopyOf("twice")), "error", "would erase")
}

func TestCompactionReadsMapByPosition(t *testing.T) {
	t.Chdir(t.TempDir())
	l := lake{t, "parquet"}
	appendRows(l, "lake", map[int64]int64{1: 5})
	l.says(copyAs[[]wide](l, "lake", "lake"))
}

func TestAppendRefusesOtherColumns(t *testing.T) {
	eachFormat(t, func(l lake) {
		l.says(appendRows[renamed](l, "empty")) // a part without rows has no say
		l.says(appendRows(l, "empty", wide{1, 5}))

		l.says(appendRows(l, "lake", wide{1, 5}))
		before := l.parts()
		l.says(appendRows(l, "lake", renamed{}), "error", "lake than part-0", `it adds "Amount"; it lacks "Cents":`, "CopyOf")
		l.says(appendRows(l, "lake", retyped{}), "error", `it changes "Cents" from`)
		l.says(appendRows(l, "lake", narrow{}), "error", `it lacks "Cents":`)
		l.says(appendRows(l, "lake", struct{ ID, Cents, Tax int64 }{}), "error", `it adds "Tax":`)
		l.says(appendRows(l, "lake", struct {
			ID     int64
			Amount *int64
		}{}), "error", `it adds "Amount"; it lacks "Cents":`)
		if !slices.Equal(l.parts(), before) {
			l.Errorf("the parts are %q, want %q", l.parts(), before)
		}

		job := engine.NewJob("convert")
		rows := engine.Map(readLake[wide](l, job, "lake"), func(w wide) renamed { return renamed{w.ID, w.Cents} })
		l.says(writeLake(l, job, rows, "lake", sink.Replace(), sink.CopyOf("lake")))
		l.says(appendRows(l, "lake", renamed{}))
	})
}

func TestAppendRefusesOtherColumnsInAStore(t *testing.T) {
	store := &objecttest.Memory{}
	scheme := "lake" + filepath.Base(filepath.Dir(t.TempDir()))[len(t.Name()):] // a scheme can be registered only once
	object.Register(scheme, func(context.Context, string, url.Values) (object.Client, error) { return store, nil })
	eachFormat(t, func(l lake) {
		dir := scheme + "://bucket/" + l.format
		l.says(appendRows(l, dir, narrow{1}))
		l.says(appendRows(l, dir, either{2, engine.Some[int64](5)}))
		l.says(appendRows(l, dir, renamed{}), "error", `it adds "Amount"; it lacks "Cents":`)
		got, err := local.Collect(l.Context(), readLake[either](l, engine.NewJob("read"), dir))
		slices.SortFunc(got, func(a, b either) int { return cmp.Compare(a.ID, b.ID) })
		if want := []either{{ID: 1}, {2, engine.Some[int64](5)}}; err != nil || !slices.Equal(got, want) {
			l.Errorf("got %v, %v; want %v", got, err, want)
		}
	})
}

func TestAppendComparesWithAPartThatItCanRead(t *testing.T) {
	eachFormat(t, func(l lake) {
		l.says(appendRows(l, "lake", wide{1, 5}))
		l.says(appendRows(l, "lake", wide{2, 5}))
		latest := slices.Max(l.parts())
		if err := os.WriteFile(latest, nil, 0o600); err != nil {
			l.Fatal(err)
		}
		l.says(appendRows(l, "lake", wide{}), "error", filepath.Base(latest))
		if err := os.Remove(latest); err != nil {
			l.Fatal(err)
		}
		l.says(appendRows(l, "lake", narrow{}), "error", `it lacks "Cents":`)
		l.says(appendRows(l, "lake", wide{}))
	})
}

func appendBy[T any](l lake, by string, rows ...T) string {
	job := engine.NewJob("append")
	return writeLake(l, job, engine.FromSlice(job, rows), "days", sink.Append(), sink.By(by))
}

func TestAppendToPartitions(t *testing.T) {
	type dated struct {
		Date   string
		User   wide
		Items  []wide
		Labels map[string]wide
	}
	eachFormat(t, func(l lake) {
		l.says(appendBy(l, "Day", orderOf(wide{}, wide{})))
		l.says(appendBy(l, "Day", wideOrder{Day: "d2"}, orderOf(wide{}, wide{})))
		l.says(appendBy(l, "Date", dated{Date: "d2"}), "error", `sink.By from ["Day"] to ["Date"]`)
		l.says(appendBy(l, "Day", orderOf(wide{}, wide{})))
		l.says(appendBy(l, "Day", order[wide, narrow]{Day: "d2"}), "error", `it lacks "Items.Cents", "Labels.value.Cents":`)
	})
}

func TestAppendAddsNullableColumns(t *testing.T) {
	type first struct {
		ID    int32
		Share float32
		Buyer *narrow
	}
	type second struct {
		ID     int64
		Share  float64
		Buyer  *either
		Seller *wide
		Tax    engine.Optional[int64]
	}
	eachFormat(t, func(l lake) {
		added := second{1 << 40, 0.25, &either{2, engine.Some[int64](3)}, &wide{4, 5}, engine.Some[int64](6)}
		l.says(appendRows(l, "lake", first{1, 0.5, &narrow{7}}))
		l.says(appendRows(l, "lake", added))
		got, err := local.Collect(l.Context(), readLake[second](l, engine.NewJob("read"), "lake"))
		if want := []second{{ID: 1, Share: 0.5, Buyer: &either{ID: 7}}, added}; err != nil || !reflect.DeepEqual(got, want) {
			l.Errorf("got %v, %v; want %v", got, err, want)
		}

		l.says(appendRows(l, "nested", order[*narrow, bool]{User: &narrow{1}}))
		l.says(appendRows(l, "nested", order[*wide, bool]{}), "error", `it adds "User.Cents":`)
	})
}

func TestAppendSparseJSON(t *testing.T) {
	type noted struct {
		ID   int64  `json:"id"`
		Note string `json:"note,omitempty"`
	}
	type remarked struct {
		ID     int64  `json:"id"`
		Remark string `json:"remark,omitempty"`
	}
	t.Chdir(t.TempDir())
	l := lake{t, "jsonl"}
	l.says(appendRows(l, "lake", noted{}))
	l.says(appendRows(l, "lake", append(make([]noted, 1000), noted{Note: "late"})...))
	l.says(appendRows(l, "lake", remarked{}), "error", `it adds "remark"; it lacks "note":`)
	l.says(appendRows(l, "lake", noted{Note: strings.Repeat("long", 5<<20)}))
	l.says(appendRows(l, "lake", noted{}))
}

func TestAppendAfterOptionsOfTheFormat(t *testing.T) {
	type row struct {
		Text   string `fletch:"-text"`
		At     time.Time
		Late   time.Duration
		Labels []engine.KV[string, int64]
	}
	for format, options := range map[string][]sink.Option{
		"parquet": {parquetio.AsBytes("-text"), parquetio.AsList("Labels"), parquetio.Nanoseconds()},
		"arrow":   {arrowio.AsBytes("-text")},
		"csv":     {csvio.InertFormulas()},
	} {
		t.Chdir(t.TempDir())
		l := lake{t, format}
		for _, set := range [][]sink.Option{nil, options, nil} {
			job := engine.NewJob("append")
			rows := engine.FromSlice(job, []row{{"=\"\x00\\", time.Unix(1, 0), -time.Hour, nil}})
			l.says(writeLake(l, job, rows, "lake", append(set, sink.Append())...))
		}
	}
}

// varied has the kinds of fields whose stored form differs most from their type.
type varied struct {
	*Embedded
	Omitted  string `json:"omitted,omitempty"`
	Quoted   int8   `json:"quoted,string"`
	Optional engine.Optional[*narrow]
	Counts   map[int]uint16
	Pairs    []engine.KV[string, float32]
	Float    float64
	Time     time.Time
	Duration time.Duration
	Bytes    []byte
	Hash     [2]byte
	Grid     [][2]bool
	Any      any
}

type Embedded struct{ Note string }

func TestSameColumnsAreQuiet(t *testing.T) {
	empty := varied{Time: time.Unix(0, 0)}
	full := varied{
		Embedded: &Embedded{"a,\n\"b"}, Omitted: "x", Quoted: -1, Optional: engine.Some(&narrow{1}),
		Counts: map[int]uint16{1: 2}, Pairs: []engine.KV[string, float32]{{Key: "k", Value: 1}}, Float: 1e-30,
		Time: time.Unix(1, 1000), Duration: time.Hour, Bytes: []byte{255}, Grid: [][2]bool{{}},
		Any: map[string]any{"a": 1},
	}
	eachFormat(t, func(l lake) {
		for _, rows := range [][]varied{{empty}, slices.Repeat([]varied{full}, 1000), {empty}} {
			l.says(appendRows(l, "lake", rows...))
		}
		l.says(copyAs[varied](l, "lake", "lake"))
		l.says(appendRows(l, "maps", map[string]int{"a": 1}))
		l.says(appendRows(l, "maps", map[string]int{"b": 1}))
		l.says(copyAs[map[string]int](l, "maps", "maps"))
	})
}

// moveParts makes the parts of an output the files of another program, in another directory.
func (l lake) moveParts(to string) {
	l.Helper()
	if err := os.MkdirAll(to, 0o700); err != nil {
		l.Fatal(err)
	}
	others := strings.NewReplacer("jsonl", "json", "arrow", "feather")
	for _, part := range l.parts() {
		_, suffix, _ := strings.Cut(filepath.Base(part), ".")
		if err := os.Rename(part, filepath.Join(to, "export."+others.Replace(suffix))); err != nil {
			l.Fatal(err)
		}
	}
	if err := os.RemoveAll("lake"); err != nil {
		l.Fatal(err)
	}
}

func TestAppendToFilesOfAnotherProgram(t *testing.T) {
	eachFormat(t, func(l lake) {
		appendRows(l, "lake", wide{1, 5})
		l.moveParts("export")
		if err := os.WriteFile("export/notes.txt", []byte("by hand\n"), 0o600); err != nil {
			l.Fatal(err)
		}
		l.says(appendRows[wide](l, "export")) // a part without rows has no say
		l.says(appendRows(l, "export", renamed{}), "error", "than export.", `it adds "Amount"; it lacks "Cents":`)
		l.says(appendRows(l, "export", narrow{}), "error", `it lacks "Cents":`)
		l.says(appendRows(l, "export", retyped{}), "error", `it changes "Cents" from`)
		l.says(appendRows(l, "export", wide{}))

		appendRows(l, "lake", struct {
			Day   string
			ID    int64
			Index int64 `fletch:"__index_level_0__"`
		}{})
		l.moveParts("days/Day=d1")
		l.says(appendBy(l, "Day", struct {
			Day   string
			ID    int64
			Cents *int64
		}{Day: "d2"}))
		if err := os.RemoveAll("days"); err != nil {
			l.Fatal(err)
		}

		appendRows(l, "lake", wide{1, 5})
		l.moveParts("days/Date=d1")
		l.says(appendBy(l, "Day", wideOrder{Day: "d2"}), "error", `sink.By from ["Date"] to ["Day"]`)
	})
}

func TestAppendToCSVOfASpreadsheet(t *testing.T) {
	l := lake{t, "csv"}
	for text, phrases := range map[string][]string{
		"\ufeff\"ID\",\"Cents\"\r\n1,NA\r\n": nil,
		"ID, Cents\n1, 5\n2\n":               nil,
		"ID,Amount\n1,5\n2\n":                {"error", `it adds "Cents"; it lacks "Amount":`},
		"1,5\n":                              {"error", `it lacks "1", "5":`},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "Export.CSV"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		l.says(appendRows(l, dir, wide{}), phrases...)
	}
}

// appendWhileOtherCommits appends to lake, and lets another job commit after the tasks have found it empty.
func appendWhileOtherCommits[T any](l lake) string {
	appendRows(l, "other", wide{1, 5})
	job := engine.NewJob("append")
	const rows = 100_000 // the writer has had batches by then
	all := engine.Process(engine.FromSlice(job, []int{rows}), func(_ *engine.Task, n int, emit func(T)) error {
		for range n {
			emit(*new(T))
		}
		return os.Rename("other", "lake")
	})
	said := writeLake(l, job, all, "lake", sink.Append())
	if len(l.parts()) != 1 {
		l.Errorf("the parts are %q, want only that of the other job", l.parts())
	}
	return said
}

func TestAppendRefusesColumnsCommittedMeanwhile(t *testing.T) {
	eachFormat(t, func(l lake) {
		l.says(appendWhileOtherCommits[renamed](l), "error", `it adds "Amount"; it lacks "Cents":`)
	})
	for _, format := range []string{"parquet", "arrow"} {
		t.Chdir(t.TempDir())
		l := lake{t, format}
		l.says(appendWhileOtherCommits[retyped](l), "error", `it changes "Cents" from integer`)
	}
}

// A pair has the same header as the flat struct with which a compaction reads it.
func TestAppendPairsToCompactedCSV(t *testing.T) {
	type flat struct {
		Key       string `fletch:"key"`
		ID, Cents int64
	}
	t.Chdir(t.TempDir())
	l, pair := lake{t, "csv"}, engine.KV[string, wide]{Key: "a", Value: wide{1, 5}}
	l.says(appendRows(l, "lake", pair))
	l.says(copyAs[flat](l, "lake", "lake"))
	l.says(appendRows(l, "lake", pair))
	l.says(appendRows(l, "lake", flat{}))
}

func TestNewOutputIsNoGlob(t *testing.T) {
	t.Chdir(t.TempDir())
	l := lake{t, "csv"}
	l.says(appendRows(l, "lake1", wide{1, 5}))
	l.says(appendRows(l, "lake[1]", renamed{}))
}

func TestForeignFileIsOpenedWithTheOptionsOfTheOutput(t *testing.T) {
	l, stores := lake{t, "csv"}, map[string]*objecttest.Memory{"": {}, "own": {}}
	scheme := "options" + filepath.Base(filepath.Dir(t.TempDir()))[len(t.Name()):]
	object.Register(scheme, func(_ context.Context, _ string, options url.Values) (object.Client, error) {
		return stores[options.Get("endpoint")], nil
	}, "endpoint")
	if _, err := stores["own"].Put(t.Context(), "d/lake/a.csv", []byte("ID,Cents\n1,5\n"), object.Condition{}); err != nil {
		t.Fatal(err)
	}
	dir := scheme + "://b/d/lake?endpoint=own"
	l.says(appendRows(l, dir, renamed{}), "error", `it adds "Amount"; it lacks "Cents":`)
	l.says(appendRows(l, dir, wide{}))
}

func TestAppendAfterThePartWithANewColumnWasDeleted(t *testing.T) {
	store := &objecttest.Memory{}
	scheme := "undo" + filepath.Base(filepath.Dir(t.TempDir()))[len(t.Name()):]
	object.Register(scheme, func(context.Context, string, url.Values) (object.Client, error) { return store, nil })
	eachFormat(t, func(l lake) {
		for dir, deletePart := range map[string]func(name string) error{
			"lake": func(name string) error { return os.Remove("lake/" + name) },
			scheme + "://b/d/" + l.format: func(name string) error {
				return store.Delete(l.Context(), "d/"+l.format+"/"+name)
			},
		} {
			l.says(appendRows(l, dir, narrow{1}))
			l.says(appendRows(l, dir, either{ID: 2}))
			refusal := appendRows(l, dir, narrow{3})
			l.says(refusal, "error", `it lacks "Cents":`)
			if err := deletePart(regexp.MustCompile(`part-\S+`).FindString(refusal)); err != nil {
				l.Fatal(err)
			}
			l.says(appendRows(l, dir, narrow{3}))
			l.says(copyAs[narrow](l, dir, dir))
		}
	})
}
