package object

import (
	"context"
	"slices"
	"strings"
)

const (
	// maxPagesAhead is how many pages a listing may hold that it has not reached yet.
	maxPagesAhead = 32
	// sparePages is how many requests a listing may waste, besides one for every two that it needs.
	sparePages = 16
	// minSample is how many keys a page must have to predict the next ones.
	minSample = 100
)

// pager is a Client whose listings need few round trips. A store names only the next page, but can begin one after any key. So the pager
// guesses where later pages begin, and requests them together with the next one. A bad guess makes pages overlap or leaves a gap, which the
// next round fills. The caller sees every object once and in order. It runs one listing at a time, from the first page on.
type pager struct {
	Client
	at             string   // the last key that the caller has seen or skipped
	sample         []Object // the last page that it has seen
	ahead          []span
	used, requests int  // pages
	unsorted       bool // a page has broken the order of bytes, so the listing goes on by tokens alone
}

// span is a page with all the objects after a key, up to its last one.
type span struct {
	after string
	Page
}

// reaches reports whether a key comes before the end of the span. The last page of a listing has no end.
func (s span) reaches(key string) bool { return s.Next == "" || key < lastKey(s.Objects) }

// isUnsorted reports whether the store has not listed the span in the order of bytes.
func (s span) isUnsorted() bool {
	return len(s.Objects) > 0 && s.Objects[0].Key <= s.after || !slices.IsSortedFunc(s.Objects, byKey)
}

func lastKey(objects []Object) string {
	if len(objects) == 0 {
		return ""
	}
	return objects[len(objects)-1].Key
}

// List implements Client.
func (p *pager) List(ctx context.Context, prefix string, from Cursor) (page Page, err error) {
	if from.Token == "" && from.After == "" {
		*p = pager{Client: p.Client}
	}
	if limits := p.Limits(); limits.Unordered || limits.TokensOnly || p.unsorted {
		return p.Client.List(ctx, prefix, from)
	}
	p.at = max(p.at, from.After)
	p.ahead = slices.DeleteFunc(p.ahead, func(s span) bool { return !s.reaches(p.at) })
	if s, ok := p.spanAfter(p.at); ok {
		page = s.Page
		page.Objects = slices.DeleteFunc(slices.Clone(page.Objects), func(o Object) bool { return o.Key <= p.at })
		if 2*len(page.Objects) > len(s.Objects) {
			p.used++
		}
	} else if page, err = p.request(ctx, prefix, from); err != nil {
		return page, err
	}
	p.at, p.sample = max(p.at, lastKey(page.Objects)), page.Objects
	return page, nil
}

// spanAfter returns a span that has the objects which directly follow a key. The span must begin at the key or contain it. Comparing
// keys is not enough: in a store with another order, a sorted span may begin anywhere.
func (p *pager) spanAfter(key string) (span, bool) {
	for _, s := range p.ahead {
		if (s.after == key || has(s.Objects, key)) && s.reaches(key) {
			return s, true
		}
	}
	return span{}, false
}

// request returns the next page, and keeps the later ones that it has requested with it.
func (p *pager) request(ctx context.Context, prefix string, from Cursor) (page Page, err error) {
	requests := []func() error{func() (err error) { page, err = p.Client.List(ctx, prefix, from); return err }}
	var starts []string
	if from.After == "" { // a caller that skips a directory probably skips the next ones too
		starts = p.starts(prefix)
	}
	spans := make([]span, len(starts))
	for i, after := range starts {
		requests = append(requests, func() (err error) {
			spans[i].after = after
			spans[i].Page, err = p.Client.List(ctx, prefix, Cursor{After: after})
			return err
		})
	}
	if err := together(requests...); err != nil {
		return Page{}, err
	}
	p.used, p.requests = p.used+1, p.requests+len(requests)
	p.ahead = append(p.ahead, spans...)
	p.unsorted = span{p.at, page}.isUnsorted() || slices.ContainsFunc(spans, span.isUnsorted)
	if p.needsOrder(page) || slices.ContainsFunc(spans, func(s span) bool { return p.needsOrder(s.Page) }) {
		p.ahead = nil
	}
	return page, nil
}

// needsOrder reports whether a page has files of an output whose staging directory the caller has not passed yet. Readers and clean-ups rely on
// seeing the manifest, the staging directory and the parts in this order in time, which the requests of one round don't have.
func (p *pager) needsOrder(page Page) bool {
	return slices.ContainsFunc(page.Objects, func(o Object) bool {
		base := o.Key[strings.LastIndexByte(o.Key, '/')+1:]
		return (base == manifestName || strings.HasPrefix(base, "part-")) && p.at < outputOf(o.Key)+stagingName+lastName
	})
}

// starts returns the keys after which later pages probably begin: the gaps between the spans, and guesses beyond them.
func (p *pager) starts(prefix string) (keys []string) {
	most := min(3*p.used, maxPagesAhead-len(p.ahead), sparePages+p.used*3/2-p.requests-1)
	furthest := p.sample
	for _, s := range p.ahead {
		end := lastKey(s.Objects)
		if _, known := p.spanAfter(end); !known && s.Next != "" && !slices.Contains(keys, end) {
			keys = append(keys, end)
		}
		if end > lastKey(furthest) {
			furthest = s.Objects
		}
	}
	if !slices.ContainsFunc(p.ahead, func(s span) bool { return s.Next == "" }) && len(furthest) >= minSample {
		keys = append(keys, extrapolate(furthest, len(prefix), most)...)
	}
	return keys[:max(0, min(len(keys), most))]
}
