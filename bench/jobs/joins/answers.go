package main

import "fletch/engine"

// The rows of the answers.
type (
	// tally is the number of rows that have a name.
	tally = engine.KV[string, int64]

	keywordUse struct {
		Keyword       string
		Credits       int64
		Person, Title string
	}
	// scored is a company with its best rating and first release, or a writer with the most votes and the first title.
	scored struct {
		Name  string
		Count int64
		Score int32
		First string
	}
	// sampled is a tally with the least value of another column.
	sampled struct {
		Name  string
		Count int64
		First string
	}
	succession struct {
		Relation            string
		Pairs               int64
		Original, Successor string
	}
	crew struct {
		Festival, Role string
		Credits        int64
		Person, Title  string
	}
	workforce struct {
		Kind, Role, Gender string
		Credits            int64
	}
	forumActivity struct {
		Forum   int32
		Title   string
		Replies int64
	}
)

// sorted orders rows by their columns, from left to right.
func sorted[T any](rows engine.Dataset[T]) engine.Dataset[T] {
	engine.Helper()
	return engine.SortBy(rows, engine.Asc(func(row T) T { return row }))
}

// top returns the n rows with the highest counts. Rows with equal counts are ordered by their columns.
func top[T any](rows engine.Dataset[T], n int, count func(T) int64) engine.Dataset[T] {
	engine.Helper()
	return engine.TopN(rows, n, engine.Desc(count), engine.Asc(func(row T) T { return row }))
}

// topCounts is top for the result of engine.Count.
func topCounts[K any](counts engine.Dataset[engine.KV[K, int64]], n int) engine.Dataset[engine.KV[K, int64]] {
	engine.Helper()
	return top(counts, n, func(c engine.KV[K, int64]) int64 { return c.Value })
}
