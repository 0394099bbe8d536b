package main

import (
	"fletch/bench/gocode"
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
)

func visits(job *engine.Job, dir string) engine.Dataset[gocode.Visit] {
	return csvio.Read[gocode.Visit](job, dir+"/visits.csv")
}

func byPage(visits engine.Dataset[gocode.Visit]) engine.Dataset[engine.KV[int64, gocode.Visit]] {
	return engine.KeyBy(visits, func(v gocode.Visit) int64 { return v.Page })
}

func setsByFold(job *engine.Job, dir string) engine.Dataset[gocode.PageReach] {
	type page = engine.KV[int64, gocode.Reach]
	pages := engine.Summarize(visits(job, dir), func(v *gocode.Visit, p *page) agg.Columns {
		return agg.Columns{agg.Key(&p.Key, &v.Page), agg.Fold(&p.Value, v, gocode.Audiences{})}
	})
	return engine.Map(pages, func(p page) gocode.PageReach { return p.Value.Of(p.Key) })
}

func setsByReduce(job *engine.Job, dir string) engine.Dataset[gocode.PageReach] {
	pages := engine.Reduce(engine.MapValues(byPage(visits(job, dir)), gocode.AudienceOf), gocode.Unite)
	return engine.Map(pages, func(p engine.KV[int64, gocode.Audience]) gocode.PageReach {
		return gocode.Audiences{}.Finish(p.Value).Of(p.Key)
	})
}

func setsByGroup(job *engine.Job, dir string) engine.Dataset[gocode.PageReach] {
	return engine.GroupByKey(byPage(visits(job, dir)), one(gocode.ReachOf))
}
