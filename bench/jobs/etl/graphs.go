package main

import (
	"fletch/engine"
	"fletch/engine/agg"
)

type edge struct{ Src, Dst int64 }

type triangleCount struct{ Triangles int64 }

// triangles counts the triangles of an undirected graph.
func triangles(in inputs) engine.Dataset[triangleCount] {
	edges := engine.Filter(read[edge](in, "friends"), func(e edge) bool { return e.Src != e.Dst })
	edges = engine.Distinct(engine.Map(edges, func(e edge) edge { return edge{min(e.Src, e.Dst), max(e.Src, e.Dst)} }))
	paths := engine.JoinOn(edges, edges,
		func(a, b *edge) engine.Match { return engine.Equal(&a.Dst, &b.Src) },
		func(a, b edge) edge { return edge{a.Src, b.Dst} })
	closed := engine.SemiJoinOn(paths, edges, func(p, e *edge) engine.Match {
		return engine.Equal(&p.Src, &e.Src).And(engine.Equal(&p.Dst, &e.Dst))
	})
	return engine.Summarize(closed, func(_ *edge, r *triangleCount) agg.Columns {
		return agg.Columns{agg.Count(&r.Triangles)}
	})
}

type page struct {
	ID   int64
	Rank float64
}

type degree struct{ ID, Links int64 }

// pageRank runs ten rounds of PageRank. Every page has a link in each direction.
func pageRank(in inputs) engine.Dataset[page] {
	type link struct{ Src, Dst, Links int64 }
	edges := read[edge](in, "links")
	degrees := engine.Summarize(edges, func(e *edge, d *degree) agg.Columns {
		return agg.Columns{agg.Key(&d.ID, &e.Src), agg.Count(&d.Links)}
	})
	links := engine.JoinOn(edges, degrees,
		func(e *edge, d *degree) engine.Match { return engine.Equal(&e.Src, &d.ID) },
		func(e edge, d degree) link { return link{e.Src, e.Dst, d.Links} })
	pages := engine.Map(degrees, func(d degree) page { return page{d.ID, 1} })
	pages, _ = engine.Iterate(pages, 10, func(pages engine.Dataset[page]) (engine.Dataset[page], engine.Dataset[bool]) {
		shares := engine.JoinOn(links, pages,
			func(l *link, p *page) engine.Match { return engine.Equal(&l.Src, &p.ID) },
			func(l link, p page) page { return page{l.Dst, p.Rank / float64(l.Links)} })
		sums := engine.Summarize(shares, func(s, r *page) agg.Columns {
			return agg.Columns{agg.Key(&r.ID, &s.ID), agg.Sum(&r.Rank, &s.Rank)}
		})
		next := engine.Map(sums, func(p page) page { return page{p.ID, 0.15 + 0.85*p.Rank} })
		return next, engine.Map(next, func(page) bool { return false })
	})
	return pages
}
