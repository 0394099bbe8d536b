package postgres

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/connector"
	"fletch/engine"
)

func TestPasswordsInURLs(t *testing.T) {
	for url, has := range map[string]bool{
		"postgres://ann:sesame@db/shop": true, "postgresql://:sesame@db": true, "postgres://ann:sesame/1?@db/shop": true,
		"postgres://ann:sesame==@db/shop": true, "postgres://ann@corp:sesame@db/shop": true, "postgres://db/shop?user=ann&password=sesame": true,
		"postgres://db?pass%77ord=sesame": true, "host=db password = 'sesame'": true, "host=db sslpassword=sesame": true,
		"": false, "postgres://ann@db:5432/shop": false, "postgres://[::1]:5432/shop?user=ann@corp": false, "service=shop": false,
		"postgres://ann@a:1,b:2/passwords?passfile=/etc/passwords": false,
	} {
		job := engine.NewJob("test")
		Write(Read[struct{ ID int }](job, url, Table("a")), url, "b")
		text := fmt.Sprint(job.Err())
		if has != (strings.Count(text, "--secret-env PGPASSWORD") == 2) || strings.Contains(text, "sesame") {
			t.Errorf("%s: %s", url, text)
		}
	}
}

func TestMistakes(t *testing.T) {
	type record struct{ ID int }
	read := func(job *engine.Job) engine.Dataset[record] { return Read[record](job, "", Table("a")) }
	for want, declare := range map[string]func(*engine.Job){
		"must be a struct":        func(job *engine.Job) { Read[int](job, "", Table("a")) },
		"no table or query":       func(job *engine.Job) { Read[record](job, "", Query(" ;")) },
		"Where is for tables":     func(job *engine.Job) { Read[record](job, "", Query("SELECT 1"), Where("true")) },
		"Where is given twice":    func(job *engine.Job) { Read[record](job, "", Table("a"), Where("true"), Where("true")) },
		"0, is below 1":           func(job *engine.Job) { Write(read(job), "", "b", Connections(0)) },
		"no table is given":       func(job *engine.Job) { Write(read(job), "", "") },
		"only one of":             func(job *engine.Job) { Write(read(job), "", "b", Upsert("id"), Replace()) },
		"needs the option Upsert": func(job *engine.Job) { Write(read(job), "", "b", KeepNewer("at")) },
		"takes one column":        func(job *engine.Job) { Write(read(job), "", "b", Upsert("id"), KeepNewer("a"), KeepNewer("b")) },
		"columns of the key":      func(job *engine.Job) { Write(read(job), "", "b", Upsert()) },
	} {
		job := engine.NewJob("test")
		if declare(job); !strings.Contains(fmt.Sprint(job.Err()), want) {
			t.Errorf("got %v, want %q", job.Err(), want)
		}
	}
}

func TestConnections(t *testing.T) {
	type record struct{ ID int }
	got := [...]int{
		newSource[record]("", Table("a")).Concurrency, newSource[record]("", Table("a"), Connections(2)).Concurrency,
		newSink[record]("", "a").Concurrency, newSink[record]("", "a", Connections(3)).Concurrency,
	}
	if want := [...]int{8, 2, 8, 3}; got != want {
		t.Errorf("the concurrencies are %v, want %v", got, want)
	}
}

func TestEffects(t *testing.T) {
	for want, option := range map[connector.Effect]WriteOption{connector.Appends: Connections(1), connector.Upserts: Upsert("id"), connector.Replaces: Replace()} {
		if got := newSink[struct{ ID int }]("", "a", option).Effect; got != want {
			t.Errorf("the effect is %v, want %v", got, want)
		}
	}
}

// TestSourceOptions checks that a checkpoint can tell reads of different rows apart, and recognises the same read in another run.
func TestSourceOptions(t *testing.T) {
	all := func() (hashes []string) {
		read := func(url string, from Relation, options ...ReadOption) {
			job := engine.NewJob("options")
			Read[struct{ ID int64 }](job, url, from, options...)
			hashes = append(hashes, job.Program()[0].Options)
		}
		read("dbname=a", Table("t"))
		read("dbname=b", Table("t"))
		read("dbname=a", Query("SELECT 1"))
		read("dbname=a", Query("SELECT 2"))
		for _, arg := range []any{nil, "", 1, new(2), []int64{1, 2}, time.Unix(1, 0), time.Unix(2, 0), map[string]int{"a": 1}, map[string]*int{"a": new(2)}} {
			read("dbname=a", Query("SELECT $1", arg))
			read("dbname=a", Table("t"), Where("id > $1", arg))
			read("dbname=a", Table("t"), Where("id < $1", arg))
		}
		return hashes
	}
	first, second := all(), all()
	for i, hash := range first {
		if k := slices.Index(second, hash); k != i {
			t.Errorf("read %d is taken for read %d", i, k)
		}
	}
}
