package engine_test

import (
	"context"
	"fmt"
	"iter"
	"log"
	"strconv"
	"strings"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
)

// docs/guide/mapreduce.md quotes this file.

type visit struct {
	Page          string
	Second, Bytes int64
}

// parseVisit reads a line such as "ann /books 17 5120".
func parseVisit(t *engine.Task, line string, emit func(engine.KV[string, visit])) error {
	var user string
	var v visit
	if _, err := fmt.Sscan(line, &user, &v.Page, &v.Second, &v.Bytes); err != nil {
		return err
	}
	emit(engine.Pair(user, v))
	return nil
}

// clickPath emits the pages that a user has visited.
func clickPath(t *engine.Task, user string, visits iter.Seq[visit], emit func(string)) error {
	var pages []string
	for v := range visits {
		pages = append(pages, v.Page)
	}
	t.Add("users", 1)
	emit(user + ": " + strings.Join(pages, " "))
	return nil
}

func logLines() engine.Dataset[string] {
	lines := []string{"ann /books 17 5120", "bob /home 3 300", "ann /home 5 300", "ann /books 20 80"}
	return engine.FromSlice(engine.NewJob("visits"), lines)
}

func printLines[T any](in engine.Dataset[T]) {
	records, err := local.Collect(context.Background(), in)
	if err != nil {
		log.Fatal(err)
	}
	for _, r := range records {
		fmt.Println(r)
	}
}

func ExampleProcessGroups() {
	lines := logLines()

	visits := engine.Process(lines, parseVisit)
	paths := engine.ProcessGroups(visits, clickPath, engine.Asc(func(v visit) int64 { return v.Second }))
	printLines(paths)
	// Output:
	// ann: /home /books /books
	// bob: /home
}

func ExampleProcessGroups2() {
	visits := engine.Process(logLines(), parseVisit)

	regulars, others := engine.ProcessGroups2(visits,
		func(t *engine.Task, user string, visits iter.Seq[visit], regular, other func(string)) error {
			n := 0
			for range visits {
				n++
			}
			if n > 1 {
				regular(user)
			} else {
				other(user)
			}
			return nil
		})
	printLines(regulars)
	printLines(others)
	// Output:
	// ann
	// bob
}

func ExampleProcessCoGroups() {
	visits := engine.Process(logLines(), parseVisit)
	orders := engine.FromSlice(visits.Job(), []engine.KV[string, int]{engine.Pair("bob", 2), engine.Pair("eve", 1)})

	printLines(engine.ProcessCoGroups(visits, orders,
		func(t *engine.Task, user string, visits iter.Seq[visit], orders iter.Seq[int], emit func(string)) error {
			for v := range visits {
				user += " " + v.Page
			}
			for items := range orders {
				user += " " + strconv.Itoa(items)
			}
			emit(user)
			return nil
		}))
	// Output:
	// ann /books /home /books
	// bob /home 2
	// eve 1
}

func ExampleNewLookup() {
	type account struct{ ID, Country string }
	visits := engine.Process(logLines(), parseVisit)
	accounts := engine.FromSlice(visits.Job(), []account{{"ann", "DE"}})

	byID := engine.NewLookup(engine.KeyBy(accounts, func(a account) string { return a.ID }))
	countries := engine.Process(visits, func(t *engine.Task, v engine.KV[string, visit], emit func(string)) error {
		if a, ok := byID.Get(t, v.Key); ok {
			emit(a.Country)
		}
		return nil
	})
	printLines(engine.Count(countries))
	// Output: {DE 3}
}

func ExamplePartitionBy() {
	visits := engine.Process(logLines(), parseVisit)

	hour := func(v visit) int { return int(v.Second / 3600 % 24) }
	byHour := engine.PartitionBy(engine.Values(visits), 24, hour, engine.Asc(func(v visit) int64 { return v.Second }))
	printLines(byHour)
	// Output:
	// {/home 3 300}
	// {/home 5 300}
	// {/books 17 5120}
	// {/books 20 80}
}

func ExampleSummarize_collections() {
	visits := engine.Process(logLines(), parseVisit)

	type profile struct {
		User    string
		Pages   []string
		Largest int64
	}
	larger := func(a, b int64) int64 { return max(a, b) }
	profiles := engine.Summarize(visits, func(v *engine.KV[string, visit], p *profile) agg.Columns {
		return agg.Columns{
			agg.Key(&p.User, &v.Key),
			agg.Set(&p.Pages, &v.Value.Page),
			agg.FoldFunc(&p.Largest, &v.Value.Bytes, larger, larger),
		}
	})
	printLines(profiles)
	// Output:
	// {ann [/books /home] 5120}
	// {bob [/home] 300}
}

func ExampleRepeat() {
	first := engine.FromSlice(engine.NewJob("powers"), []int{1, 3})

	last := engine.Repeat(first, 10, func(numbers engine.Dataset[int]) engine.Dataset[int] {
		return engine.Map(numbers, func(n int) int { return 2 * n })
	})
	printLines(last)
	// Output:
	// 1024
	// 3072
}
