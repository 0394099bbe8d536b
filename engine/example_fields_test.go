package engine_test

import (
	"fmt"
	"iter"

	"fletch/engine"
	"fletch/engine/agg"
)

type (
	visit struct {
		User    int64
		Page    string
		Seconds float64
	}
	user struct {
		ID   int64
		Name string
	}
)

func visitsAndUsers() (engine.Dataset[visit], engine.Dataset[user]) {
	job := engine.NewJob("example")
	return engine.FromSlice(job, []visit{{1, "home", 10}, {1, "shop", 60}, {3, "home", 30}}), engine.FromSlice(job, []user{{1, "Ada"}, {2, "Bob"}})
}

func ofUser(v *visit, u *user) engine.Match { return engine.Equal(&v.User, &u.ID) }

// showSorted is show for the results of a join, which have no order.
func showSorted[T any](in engine.Dataset[T]) {
	show(engine.SortBy(in, engine.Asc(func(rec T) T { return rec })))
}

func ExampleSummarize() {
	type page struct {
		Name             string
		Visits           int64
		Longest, Typical float64
	}
	visits, _ := visitsAndUsers()
	show(engine.Summarize(visits, func(v *visit, p *page) agg.Columns {
		return agg.Columns{agg.Key(&p.Name, &v.Page), agg.Count(&p.Visits), agg.Max(&p.Longest, &v.Seconds), agg.Median(&p.Typical, &v.Seconds)}
	}))
	// Unordered output:
	// {home 2 30 20}
	// {shop 1 60 60}
}

func ExampleMapWith() {
	visits, _ := visitsAndUsers()
	total := engine.Summarize(visits, func(v *visit, sum *float64) agg.Columns { return agg.Columns{agg.Sum(sum, &v.Seconds)} })
	show(engine.MapWith(visits, total, func(v visit, total float64) float64 { return v.Seconds / total }))
	// Output:
	// 0.1
	// 0.6
	// 0.3
}

func ExampleFilterWith() {
	visits, _ := visitsAndUsers()
	mean := engine.Summarize(visits, func(v *visit, mean *float64) agg.Columns { return agg.Columns{agg.Mean(mean, &v.Seconds)} })
	show(engine.FilterWith(visits, mean, func(v visit, mean float64) bool { return v.Seconds > mean }))
	// Output: {1 shop 60}
}

func ExampleJoinOn() {
	visits, users := visitsAndUsers()
	showSorted(engine.JoinOn(visits, users,
		func(v *visit, u *user) engine.Match { return engine.Equal(&v.User, &u.ID) },
		func(v visit, u user) string { return u.Name + " saw " + v.Page }))
	// Output:
	// Ada saw home
	// Ada saw shop
}

func ExampleJoinAll() {
	type page struct{ Name, Team string }
	type view struct {
		Visit visit
		User  user
		Page  page
	}
	visits, users := visitsAndUsers()
	pages := engine.FromSlice(visits.Job(), []page{{"home", "Design"}, {"shop", "Sales"}})
	views := engine.JoinAll(func(v *view) []engine.Input {
		return []engine.Input{
			engine.In(&v.Visit, visits),
			engine.In(&v.User, users, engine.Equal(&v.User.ID, &v.Visit.User)),
			engine.In(&v.Page, pages, engine.Equal(&v.Page.Name, &v.Visit.Page)),
		}
	})
	showSorted(engine.Map(views, func(v view) string { return v.User.Name + " saw a page by " + v.Page.Team }))
	// Output:
	// Ada saw a page by Design
	// Ada saw a page by Sales
}

func ExampleLeftJoinOn() {
	visits, users := visitsAndUsers()
	showSorted(engine.LeftJoinOn(visits, users, ofUser, func(v visit, u engine.Optional[user]) string {
		if !u.Valid {
			return "a guest saw " + v.Page
		}
		return u.Value.Name + " saw " + v.Page
	}))
	// Output:
	// Ada saw home
	// Ada saw shop
	// a guest saw home
}

func ExampleFullJoinOn() {
	visits, users := visitsAndUsers()
	showSorted(engine.FullJoinOn(visits, users, ofUser, func(v engine.Optional[visit], u engine.Optional[user]) string {
		return fmt.Sprintf("%q %q", u.Value.Name, v.Value.Page)
	}))
	// Output:
	// "" "home"
	// "Ada" "home"
	// "Ada" "shop"
	// "Bob" ""
}

func ExampleSemiJoinOn() {
	visits, users := visitsAndUsers()
	show(engine.SemiJoinOn(users, visits, func(u *user, v *visit) engine.Match { return engine.Equal(&u.ID, &v.User) }))
	// Output: {1 Ada}
}

func ExampleAntiJoinOn() {
	visits, users := visitsAndUsers()
	show(engine.AntiJoinOn(users, visits, func(u *user, v *visit) engine.Match { return engine.Equal(&u.ID, &v.User) }))
	// Output: {2 Bob}
}

func ExampleGroupSorted() {
	visits, _ := visitsAndUsers()
	ranks := func(page string, visits iter.Seq[visit]) iter.Seq[string] {
		return func(yield func(string) bool) {
			rank := 0
			for v := range visits {
				if rank++; !yield(fmt.Sprintf("%s %d: user %d", page, rank, v.User)) {
					return
				}
			}
		}
	}
	byPage := engine.KeyBy(visits, func(v visit) string { return v.Page })
	show(engine.GroupSorted(byPage, ranks, engine.Desc(func(v visit) float64 { return v.Seconds })))
	// Output:
	// home 1: user 3
	// home 2: user 1
	// shop 1: user 1
}

func ExampleIf() {
	visits, _ := visitsAndUsers()
	showSorted(engine.AntiJoinOn(visits, visits, func(v, other *visit) engine.Match { // each user's longest visit
		return engine.Equal(&v.User, &other.User).And(engine.If(&v.Seconds, &other.Seconds, func(a, b float64) bool { return a < b }))
	}))
	// Output:
	// {1 shop 60}
	// {3 home 30}
}

func ExampleSkip() {
	visits, _ := visitsAndUsers()
	show(engine.Skip(engine.TopN(visits, 2, engine.Desc(func(v visit) float64 { return v.Seconds })), 1))
	// Output: {3 home 30}
}

func ExampleSummarize_if() {
	type counts struct{ All, Long int64 }
	visits, _ := visitsAndUsers()
	show(engine.Summarize(visits, func(v *visit, c *counts) agg.Columns {
		return agg.Columns{agg.Count(&c.All), agg.If(&v.Seconds, func(s float64) bool { return s > 20 }, agg.Count(&c.Long))}
	}))
	// Output: {3 2}
}

func ExampleSummarize_rollup() {
	type total struct {
		Level  int64
		Page   string
		Visits int64
	}
	visits, _ := visitsAndUsers()
	showSorted(engine.Summarize(visits, func(v *visit, t *total) agg.Columns {
		return agg.Columns{agg.Rollup(agg.Key(&t.Page, &v.Page)), agg.Grouping(&t.Level), agg.Count(&t.Visits)}
	}))
	// Output:
	// {0 home 2}
	// {0 shop 1}
	// {1  3}
}

func ExampleSummarize_groupingSets() {
	visits, _ := visitsAndUsers()
	showSorted(engine.Summarize(visits, func(v, sum *visit) agg.Columns {
		byUser, byPage := agg.Columns{agg.Key(&sum.User, &v.User)}, agg.Columns{agg.Key(&sum.Page, &v.Page)}
		return agg.Columns{agg.GroupingSets(byUser, byPage), agg.Sum(&sum.Seconds, &v.Seconds)}
	}))
	// Output:
	// {0 home 40}
	// {0 shop 60}
	// {1  70}
	// {3  30}
}

// longestText is an aggregator that keeps the first of the longest strings.
type longestText struct{}

func (longestText) Add(acc *string, s string) {
	if len(s) > len(*acc) {
		*acc = s
	}
}

func (l longestText) Merge(acc *string, other string) { l.Add(acc, other) }

func (longestText) Finish(acc string) string { return acc }

func ExampleSummarize_fold() {
	words := engine.Words(engine.FromSlice(engine.NewJob("example"), poem))
	show(engine.Summarize(words, func(word, longest *string) agg.Columns {
		return agg.Columns{agg.Fold(longest, word, longestText{})}
	}))
	// Output: violet
}

func ExampleSummarize_withTies() {
	visits, _ := visitsAndUsers()
	show(engine.Summarize(visits, func(v *visit, pages *[]string) agg.Columns {
		return agg.Columns{agg.WithTies(agg.Bottom(pages, &v.Page, &v.User, 1))}
	}))
	// Output: [home shop]
}
