package gocode

import "iter"

// Visit says that a user has opened a page.
type Visit struct {
	Page, Visitor int64
	Country       string
}

// Audience has the set of a page's visitors, and a histogram of their countries.
type Audience struct {
	Visitors  map[int64]struct{}
	Countries map[string]int32
}

// Reach is what is reported of an audience. TopCountry has the most visits, or is the first such country by name.
type Reach struct {
	Visitors, Countries int64
	TopCountry          string
}

// PageReach is a row of the result.
type PageReach struct {
	Page, Visitors, Countries int64
	TopCountry                string
}

// Of returns the row of a page.
func (r Reach) Of(page int64) PageReach {
	return PageReach{page, r.Visitors, r.Countries, r.TopCountry}
}

// Audiences folds visits into an audience.
type Audiences struct{}

// Add adds a visit.
func (Audiences) Add(acc *Audience, v Visit) {
	acc.init()
	acc.Visitors[v.Visitor] = struct{}{}
	acc.Countries[v.Country]++
}

// Merge adds the visits of other.
func (Audiences) Merge(acc *Audience, other Audience) {
	acc.init()
	for visitor := range other.Visitors {
		acc.Visitors[visitor] = struct{}{}
	}
	for country, n := range other.Countries {
		acc.Countries[country] += n
	}
}

// Finish returns the reach of an audience.
func (Audiences) Finish(acc Audience) Reach {
	reach := Reach{Visitors: int64(len(acc.Visitors)), Countries: int64(len(acc.Countries))}
	var most int32
	for country, n := range acc.Countries {
		if n > most || n == most && country < reach.TopCountry {
			most = n
			reach.TopCountry = country
		}
	}
	return reach
}

func (a *Audience) init() {
	if a.Visitors == nil {
		a.Visitors = map[int64]struct{}{}
		a.Countries = map[string]int32{}
	}
}

// AudienceOf returns the audience of a single visit.
func AudienceOf(v Visit) (a Audience) {
	Audiences{}.Add(&a, v)
	return a
}

// Unite adds b to a.
func Unite(a, b Audience) Audience {
	Audiences{}.Merge(&a, b)
	return a
}

// ReachOf returns the row of a page, given all its visits.
func ReachOf(page int64, visits iter.Seq[Visit]) PageReach {
	var all Audience
	for v := range visits {
		Audiences{}.Add(&all, v)
	}
	return Audiences{}.Finish(all).Of(page)
}
