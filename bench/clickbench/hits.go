package clickbench

import (
	"fmt"
	"math"
	"time"

	"fletch/bench/chunks"
)

// Rows is the size of the table at scale 1. At this size every query has an answer. In a much smaller table, the thresholds and
// offsets of some queries leave no rows.
const Rows = 5_000_000

// Columns are the columns that the queries use, in the order of the file, with their types in DuckDB.
const Columns = `{
	CounterID: 'INTEGER', EventDate: 'DATE', UserID: 'BIGINT', ClientIP: 'INTEGER', RegionID: 'INTEGER', ResolutionWidth: 'SMALLINT',
	WindowClientWidth: 'SMALLINT', WindowClientHeight: 'SMALLINT', MobilePhone: 'SMALLINT', MobilePhoneModel: 'VARCHAR',
	EventTime: 'TIMESTAMP', WatchID: 'BIGINT', URL: 'VARCHAR', URLHash: 'BIGINT', Title: 'VARCHAR', Referer: 'VARCHAR', RefererHash: 'BIGINT',
	TraficSourceID: 'SMALLINT', SearchEngineID: 'SMALLINT', SearchPhrase: 'VARCHAR', AdvEngineID: 'SMALLINT',
	IsRefresh: 'SMALLINT', IsLink: 'SMALLINT', IsDownload: 'SMALLINT', DontCountHits: 'SMALLINT'}`

// The values that queries look for.
const (
	wantedCounter     = 62
	wantedUser        = 435090932899640449
	wantedURLHash     = 2868770270353813622
	wantedRefererHash = 3594120000172545465
)

const (
	chunkRows = 10_000
	sites     = 2000
)

// File describes the table as unsorted lines of fields that are separated by tabs. With the standard number of rows, it has about:
//
//	              distinct   empty   mean bytes if not empty
//	URL           1.3 M      0.07%   92
//	Title         0.8 M      15%     95
//	Referer       1.8 M      19%     98
//	SearchPhrase  0.32 M     87%     56
func File(rows int64, seed uint64) chunks.File {
	g := generator{rows: float64(rows), texts: newTexts(seed)}
	return chunks.File{
		Name:   fmt.Sprintf("hits-%d-%d.tsv", rows, seed),
		Chunks: (rows + chunkRows - 1) / chunkRows,
		Fill: func(b []byte, n int64) []byte {
			r := newRandom(seed, int(n))
			b = b[:0]
			var v visit
			for i := range min(chunkRows, rows-n*chunkRows) {
				if i == 0 || r.chance(0.25) {
					v = g.newVisit(&r)
				}
				b = g.appendHit(b, &r, &v)
			}
			return b
		},
	}
}

// generator draws visits and their hits. The numbers of users, pages and phrases grow with the rows.
type generator struct {
	rows  float64
	texts texts
}

// visit is the consecutive hits of one user on one site.
type visit struct {
	site   int // by rank: 0 has the most visits
	time   time.Time
	fields string // the columns that all its hits share
}

// wantedSite is the rank of the site with wantedCounter. It has 5% of the hits.
const wantedSite = 1

var (
	screenWidths = []int{1368, 1638, 1996, 1087, 1750, 1917, 1250, 508, 339, 2038, 1828, 582}
	phoneModels  = []string{"iPad", "iPhone", "GT-I9300", "Lumia 920", "GT-P5100", "Nexus 7", "One X", "LT26i", "A500", "N8-00", "iPod", "MZ601"}
)

func (g generator) newVisit(r *random) visit {
	v := visit{site: r.zipf(sites), time: time.Date(2013, time.July, 1+r.below(31), 0, 0, r.below(23*3600), 0, time.UTC)}
	counter := 1 + v.site*104_729%262_139
	if v.site == wantedSite {
		counter = wantedCounter
	}
	rank := r.longTail(0.45*g.rows, 2)
	user := newRandom('u', rank)
	id := user.next() >> 1
	if rank == 1 {
		id = wantedUser
	}
	network := newRandom('n', user.longTail(0.2*g.rows, 2))
	width, phone, model := screenWidths[user.zipf(len(screenWidths))], 0, ""
	if user.chance(0.056) {
		phone, model = 1+user.zipf(40), phoneModels[user.zipf(len(phoneModels))]
	}
	v.fields = fmt.Sprintf("%d\t%s\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%s", counter, v.time.Format(time.DateOnly), id,
		int32(network.next()), 1+network.zipf(4000), width, width-user.zipf(300), 400+user.below(600), phone, model)
	return v
}

func (g generator) appendHit(b []byte, r *random, v *visit) []byte {
	if next := v.time.Add(time.Duration(r.zipf(600)) * time.Second); next.Day() == v.time.Day() {
		v.time = next
	}
	b = fmt.Appendf(b, "%s\t%s\t%d\t", v.fields, v.time.Format(time.DateTime), r.next()>>2|1<<62)
	page := g.pageOf(r, v.site, 0.39)
	if r.chance(0.0007) {
		b = append(b, "\t0\t"...)
	} else {
		b = fmt.Appendf(g.texts.appendURL(b, page), "\t%d\t", page.hash(wantedURLHash))
	}
	if !r.chance(0.15) {
		b = g.texts.appendTitle(b, page)
	}
	b = g.appendOrigin(append(b, '\t'), r, v.site)
	return fmt.Appendf(b, "\t%d\t%d\t%d\t%d\t%d\n", r.flag(0.0063)*(1+r.zipf(18)), r.flag(0.07), r.flag(0.07), r.flag(0.005), r.flag(0.1))
}

// pageOf draws a page of a site that has perHit pages for each of its hits.
func (g generator) pageOf(r *random, site int, perHit float64) page {
	if r.chance(0.08) {
		return page{site: site}
	}
	share := math.Log1p(1/float64(site+1)) / math.Log1p(sites)
	return page{site, r.longTail(perHit*share*g.rows, 4)}
}

// appendOrigin appends the columns from Referer to SearchPhrase.
func (g generator) appendOrigin(b []byte, r *random, site int) []byte {
	source := -1 // a link within the site
	switch kind := r.float(); {
	case kind < 0.19:
		return append(b, "\t0\t0\t0\t"...)
	case kind < 0.32:
		engine, phrase := r.zipf(1+r.zipf(60)), r.longTail(0.23*g.rows, 4)
		hash := newRandom('s', engine, phrase)
		b = fmt.Appendf(g.texts.appendSearchURL(b, engine, phrase), "\t%d\t3\t%d\t", int64(hash.next()), 2+engine)
		return g.texts.appendPhrase(b, phrase)
	case kind < 0.5:
		source, site = 1+r.zipf(8), r.zipf(sites)
	}
	page := g.pageOf(r, site, 0.65)
	return fmt.Appendf(g.texts.appendURL(b, page), "\t%d\t%d\t0\t", page.hash(wantedRefererHash), source)
}

// page is a page of a site, by their ranks. Page 0 is the home page.
type page struct{ site, rank int }

// hash stands for the hash of the page's URL. The home page of wantedSite has the wanted one.
func (p page) hash(wanted int64) int64 {
	if p == (page{site: wantedSite}) {
		return wanted
	}
	r := newRandom('h', p.site, p.rank)
	return int64(r.next())
}
