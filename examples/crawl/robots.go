package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"

	"fletch/engine"
)

// site is a host with the rules of its robots.txt (RFC 9309) for this crawler.
type site struct {
	Origin string
	Rules  []rule
}

type rule struct {
	Pattern string
	Allow   bool
}

// fetchRobots fetches the rules of a site. A site without the file has none.
func fetchRobots(ctx context.Context, origin string) (site, error) {
	link := origin + "/robots.txt"
	for range 5 {
		resp, err := get(ctx, link)
		if err != nil {
			return site{}, err
		}
		text, err := io.ReadAll(io.LimitReader(resp.Body, maxPage))
		resp.Body.Close() //nolint:errcheck // it was only read
		to, _ := resolve(resp.Request.URL, resp.Header.Get("Location"))
		switch {
		case resp.StatusCode >= http.StatusBadRequest:
			return site{Origin: origin}, nil
		case resp.StatusCode < http.StatusMultipleChoices:
			return site{origin, parseRobots(string(text))}, err
		case hostOf(to) != hostOf(origin):
			return site{}, engine.Final(fmt.Errorf("%s leads to another host: begin the crawl there", link))
		}
		link = to
	}
	return site{}, engine.Final(fmt.Errorf("%s/robots.txt has too many redirects", origin))
}

// parseRobots returns the rules of the groups that name this crawler, or else of those for all crawlers.
func parseRobots(text string) []rule {
	groups := map[string][]rule{}
	var agents []string
	inRules := false
	for line := range strings.Lines(strings.TrimPrefix(text, "\uFEFF")) {
		line, _, _ = strings.Cut(line, "#")
		key, value, _ := strings.Cut(line, ":")
		switch key, value = strings.ToLower(strings.TrimSpace(key)), strings.TrimSpace(value); key {
		case "user-agent":
			if inRules {
				agents, inRules = nil, false
			}
			agents = append(agents, strings.ToLower(value))
		case "allow", "disallow":
			inRules = true
			for _, name := range agents {
				groups[name] = append(groups[name], rule{value, key == "allow" || value == ""})
			}
		}
	}
	if rules, named := groups[agent]; named {
		return rules
	}
	return groups["*"]
}

// allows reports whether a path may be fetched. The longest pattern that matches decides, and Allow wins a tie.
func (s *site) allows(path string) bool {
	best := rule{Allow: true}
	for _, r := range s.Rules {
		if matches(r.Pattern, path) && (len(r.Pattern) > len(best.Pattern) || len(r.Pattern) == len(best.Pattern) && r.Allow) {
			best = r
		}
	}
	return best.Allow
}

// matches reports whether a path begins with a pattern, in which * is any text, and a final $ the end.
func matches(pattern, path string) bool {
	pattern, toEnd := strings.CutSuffix(pattern, "$")
	parts := strings.Split(pattern, "*")
	path, ok := strings.CutPrefix(path, parts[0])
	for i := 1; ok && i < len(parts); i++ {
		if toEnd && i == len(parts)-1 {
			return strings.HasSuffix(path, parts[i])
		}
		_, path, ok = strings.Cut(path, parts[i])
	}
	return ok && (!toEnd || path == "")
}

// admit returns the pages that are on one of the sites. A page that its site forbids gets an error, so it is never fetched.
func admit(pages engine.Dataset[page], sites engine.Dataset[site]) engine.Dataset[page] {
	type candidate struct {
		Origin string
		Page   page
	}
	candidates := engine.Map(pages, func(p page) candidate { return candidate{originOf(p.URL), p} })
	return engine.JoinOn(candidates, sites,
		func(c *candidate, s *site) engine.Match { return engine.Equal(&c.Origin, &s.Origin) },
		func(c candidate, s site) page {
			if !s.allows(strings.TrimPrefix(c.Page.URL, s.Origin)) {
				c.Page.Error = "robots.txt forbids it"
			}
			return c.Page
		})
}
