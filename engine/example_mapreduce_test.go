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

type click struct {
	Page          string
	Second, Bytes int64
}

// parseClick reads a line such as "ann /books 17 5120".
func parseClick(t *engine.Task, line string, emit func(engine.KV[string, click])) error {
	var user string
	var c click
	if _, err := fmt.Sscan(line, &user, &c.Page, &c.Second, &c.Bytes); err != nil {
		return err
	}
	emit(engine.Pair(user, c))
	return nil
}

// clickPath emits the pages that a user has visited.
func clickPath(t *engine.Task, user string, clicks iter.Seq[click], emit func(string)) error {
	var pages []string
	for c := range clicks {
		pages = append(pages, c.Page)
	}
	t.Add("users", 1)
	emit(user + ": " + strings.Join(pages, " "))
	return nil
}

func logLines() engine.Dataset[string] {
	lines := []string{"ann /books 17 5120", "bob /home 3 300", "ann /home 5 300", "ann /books 20 80"}
	return engine.FromSlice(engine.NewJob("clicks"), lines)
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

	clicks := engine.Process(lines, parseClick)
	paths := engine.ProcessGroups(clicks, clickPath, engine.Asc(func(c click) int64 { return c.Second }))
	printLines(paths)
	// Output:
	// ann: /home /books /books
	// bob: /home
}

func ExampleProcessGroups2() {
	clicks := engine.Process(logLines(), parseClick)

	regulars, others := engine.ProcessGroups2(clicks,
		func(t *engine.Task, user string, clicks iter.Seq[click], regular, other func(string)) error {
			n := 0
			for range clicks {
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
	clicks := engine.Process(logLines(), parseClick)
	orders := engine.FromSlice(clicks.Job(), []engine.KV[string, int]{engine.Pair("bob", 2), engine.Pair("eve", 1)})

	printLines(engine.ProcessCoGroups(clicks, orders,
		func(t *engine.Task, user string, clicks iter.Seq[click], orders iter.Seq[int], emit func(string)) error {
			for c := range clicks {
				user += " " + c.Page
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
	clicks := engine.Process(logLines(), parseClick)
	accounts := engine.FromSlice(clicks.Job(), []account{{"ann", "DE"}})

	byID := engine.NewLookup(engine.KeyBy(accounts, func(a account) string { return a.ID }))
	countries := engine.Process(clicks, func(t *engine.Task, c engine.KV[string, click], emit func(string)) error {
		if a, ok := byID.Get(t, c.Key); ok {
			emit(a.Country)
		}
		return nil
	})
	printLines(engine.Count(countries))
	// Output: {DE 3}
}

func ExamplePartitionBy() {
	clicks := engine.Process(logLines(), parseClick)

	hour := func(c click) int { return int(c.Second / 3600 % 24) }
	byHour := engine.PartitionBy(engine.Values(clicks), 24, hour, engine.Asc(func(c click) int64 { return c.Second }))
	printLines(byHour)
	// Output:
	// {/home 3 300}
	// {/home 5 300}
	// {/books 17 5120}
	// {/books 20 80}
}

func ExampleSummarize_collections() {
	clicks := engine.Process(logLines(), parseClick)

	type profile struct {
		User    string
		Pages   []string
		Largest int64
	}
	larger := func(a, b int64) int64 { return max(a, b) }
	profiles := engine.Summarize(clicks, func(c *engine.KV[string, click], p *profile) agg.Columns {
		return agg.Columns{
			agg.Key(&p.User, &c.Key),
			agg.Set(&p.Pages, &c.Value.Page),
			agg.FoldFunc(&p.Largest, &c.Value.Bytes, larger, larger),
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
