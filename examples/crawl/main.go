// Package main crawls web sites: it fetches pages, follows their links, and writes what it has found.
package main

import (
	"errors"
	"flag"
	"fmt"
	"iter"
	"net/url"
	"slices"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/local"
)

// page is the state of the loop, and a row of the result.
type page struct {
	URL    string   `json:"url"`
	Depth  int      `json:"depth"`            // the fewest links from a start
	Status int      `json:"status,omitempty"` // of the response
	Title  string   `json:"title,omitempty"`
	Links  []string `json:"links,omitempty"`
	Error  string   `json:"error,omitempty"` // why there is no response
}

func (p page) visited() bool { return p.Status != 0 || p.Error != "" }

func urlOf(p page) string { return p.URL }

func sameURL(a, b *page) engine.Match { return engine.Equal(&a.URL, &b.URL) }

// crawler holds what all rounds share.
type crawler struct {
	sites   engine.Dataset[site]
	options engine.CallOptions[string]
	depth   int
}

// round fetches the pages that are not visited yet, and adds those that they link to.
func (c *crawler) round(pages engine.Dataset[page]) (engine.Dataset[page], engine.Dataset[bool]) {
	open := engine.Filter(pages, func(p page) bool { return !p.visited() })
	responses, failures := engine.Call(engine.Map(open, urlOf), fetch, c.options)
	failed := engine.Map(failures, func(f engine.Failure[string]) page { return page{URL: f.Request, Error: f.Error} })
	fetched := engine.JoinOn(engine.Union(responses, failed), open, sameURL, func(response, request page) page {
		response.Depth = request.Depth
		return response
	})
	found := engine.AntiJoinOn(admit(engine.FlatMap(fetched, c.follow), c.sites), pages, sameURL)
	// All pages found in one round have the same depth, so Distinct leaves one record for each URL.
	next := engine.Distinct(engine.Union(engine.Filter(pages, page.visited), fetched, found))
	return next, engine.Map(next, page.visited)
}

// follow yields the pages that a page links to, unless they are too deep.
func (c *crawler) follow(p page) iter.Seq[page] {
	return func(yield func(page) bool) {
		for _, link := range p.Links {
			if p.Depth < c.depth && !yield(page{URL: link, Depth: p.Depth + 1}) {
				return
			}
		}
	}
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("crawl", flag.ContinueOnError)
	var starts []page
	var origins []string
	flags.Func("start", "a `URL` to begin with; the job stays on the hosts of these (repeat it for more)", func(text string) error {
		link, ok := resolve(&url.URL{}, text)
		if !ok {
			return errors.New("want a URL that begins with http:// or https://")
		}
		starts, origins = append(starts, page{URL: link}), append(origins, originOf(link))
		return nil
	})
	depth := flags.Int("depth", 3, "the most links to follow from a start")
	rate := flags.Float64("rate", 1, "the most requests a second to one host")
	saved := flags.String("saved", "", "directory in which responses are saved, so that another run does not fetch them again")
	output := flags.String("output", "", "directory for the pages")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	if len(starts) == 0 || *saved == "" || *depth < 0 || !(*rate > 0) {
		return nil, fmt.Errorf("the job needs --start and --saved, a --depth of 0 or more, and a --rate above 0")
	}
	job := engine.NewJob("crawl")
	c := &crawler{depth: *depth, options: engine.CallOptions[string]{
		Name: "pages", Saved: *saved, MaxFailed: 1, Attempts: 3,
		Limits: []engine.RateLimit[string]{{Name: "crawl", Rate: *rate, Key: hostOf}},
	}}
	robots := c.options
	robots.Name, robots.MaxFailed = "robots", 0 // a site whose rules are unknown must not be crawled
	slices.Sort(origins)
	c.sites, _ = engine.Call(engine.FromSlice(job, slices.Compact(origins)), fetchRobots, robots)
	pages := engine.Distinct(admit(engine.FromSlice(job, starts), c.sites))
	pages, _ = engine.Iterate(pages, *depth+1, c.round)
	jsonio.Write(engine.SortBy(pages, engine.Asc(urlOf)), *output)
	return job, nil
}

func main() { local.Main(Job) }
