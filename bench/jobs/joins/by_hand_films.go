package main

import (
	"fletch/engine"
	"fletch/engine/agg"
)

// rareKeywordsByHand is query 1.
func rareKeywordsByHand(db database) engine.Dataset[keywordUse] {
	type row struct {
		ID                     int32 // of the title
		Keyword, Title, Person string
	}
	keywords := read[named](db, "keywords", where("name", "=", "keyword-310", "keyword-520", "keyword-2500"))
	rows := engine.JoinOn(read[titleKeyword](db, "title_keywords"), keywords,
		func(u *titleKeyword, k *named) engine.Match { return engine.Equal(&u.Keyword, &k.ID) },
		func(u titleKeyword, k named) row { return row{ID: u.Title, Keyword: k.Name} })
	rows = engine.JoinOn(read[named](db, "titles", where("year", ">", 2000)), rows,
		func(t *named, r *row) engine.Match { return engine.Equal(&t.ID, &r.ID) },
		func(t named, r row) row { r.Title = t.Name; return r })
	credits := engine.JoinOn(read[credit](db, "credits"), read[named](db, "people", where("name", "prefix", "di")),
		func(c *credit, p *named) engine.Match { return engine.Equal(&c.Person, &p.ID) },
		func(c credit, p named) named { return named{c.Title, p.Name} })
	rows = engine.JoinOn(credits, rows,
		func(c *named, r *row) engine.Match { return engine.Equal(&c.ID, &r.ID) },
		func(c named, r row) row { r.Person = c.Name; return r })
	return sorted(engine.Summarize(rows, func(r *row, a *keywordUse) agg.Columns {
		return agg.Columns{agg.Key(&a.Keyword, &r.Keyword), agg.Count(&a.Credits),
			agg.Min(&a.Person, &r.Person), agg.Min(&a.Title, &r.Title)}
	}))
}

// releasesByHand is query 2.
func releasesByHand(db database) engine.Dataset[scored] {
	type row struct {
		Title, Rating    int32
		Company, Release string
	}
	companies := engine.SemiJoinOn(read[company](db, "companies"), read[country](db, "countries", where("name", "=", "country-1")),
		func(c *company, n *country) engine.Match { return engine.Equal(&c.Country.Value, &n.Code) })
	deals := engine.SemiJoinOn(read[deal](db, "title_companies"), db.lookUp("company_types", "production"),
		func(d *deal, t *key) engine.Match { return engine.Equal(&d.Type, &t.ID) })
	rows := engine.JoinOn(deals, companies,
		func(d *deal, c *company) engine.Match { return engine.Equal(&d.Company, &c.ID) },
		func(d deal, c company) row { return row{Title: d.Title, Company: c.Name} })
	films := engine.SemiJoinOn(read[classifiedTitle](db, "titles"), db.lookUp("kinds", "film"),
		func(t *classifiedTitle, k *key) engine.Match { return engine.Equal(&t.Kind, &k.ID) })
	rows = engine.SemiJoinOn(rows, films, func(r *row, t *classifiedTitle) engine.Match { return engine.Equal(&r.Title, &t.ID) })
	rows = engine.JoinOn(scoresOf(db, "rating"), rows,
		func(s *score, r *row) engine.Match { return engine.Equal(&s.Title, &r.Title) },
		func(s score, r row) row { r.Rating = s.Value; return r })
	dates := engine.SemiJoinOn(read[fact](db, "facts"), db.lookUp("fact_types", "release"),
		func(f *fact, t *key) engine.Match { return engine.Equal(&f.Type, &t.ID) })
	rows = engine.JoinOn(dates, rows,
		func(f *fact, r *row) engine.Match { return engine.Equal(&f.Title, &r.Title) },
		func(f fact, r row) row { r.Release = f.Value; return r })
	answers := engine.Summarize(rows, func(r *row, a *scored) agg.Columns {
		return agg.Columns{agg.Key(&a.Name, &r.Company), agg.Count(&a.Count), agg.Max(&a.Score, &r.Rating), agg.Min(&a.First, &r.Release)}
	})
	return top(answers, 20, func(a scored) int64 { return a.Count })
}

func scoresOf(db database, factType string) engine.Dataset[score] {
	return engine.SemiJoinOn(read[score](db, "scores"), db.lookUp("fact_types", factType),
		func(s *score, t *key) engine.Match { return engine.Equal(&s.Type, &t.ID) })
}

// horrorWritersByHand is query 3.
func horrorWritersByHand(db database) engine.Dataset[scored] {
	type row struct {
		ID, Votes     int32
		Title, Writer string
	}
	keywords := []any{"keyword-600", "keyword-601", "keyword-602", "keyword-603", "keyword-604"}
	rows := engine.JoinOn(scoresOf(db, "votes"), usesOf(db, keywords...),
		func(s *score, u *titleKeyword) engine.Match { return engine.Equal(&s.Title, &u.Title) },
		func(s score, _ titleKeyword) row { return row{ID: s.Title, Votes: s.Value} })
	rows = engine.JoinOn(read[named](db, "titles"), rows,
		func(t *named, r *row) engine.Match { return engine.Equal(&t.ID, &r.ID) },
		func(t named, r row) row { r.Title = t.Name; return r })
	genres := engine.SemiJoinOn(read[fact](db, "facts", where("value", "=", "horror")), db.lookUp("fact_types", "genre"),
		func(f *fact, t *key) engine.Match { return engine.Equal(&f.Type, &t.ID) })
	rows = engine.JoinOn(genres, rows,
		func(f *fact, r *row) engine.Match { return engine.Equal(&f.Title, &r.ID) },
		func(_ fact, r row) row { return r })
	credits := engine.SemiJoinOn(creditsOf(db, "writer"), usesOf(db, keywords...),
		func(c *roleCredit, u *titleKeyword) engine.Match { return engine.Equal(&c.Title, &u.Title) })
	men := engine.JoinOn(read[named](db, "people", where("gender", "=", "m")), credits,
		func(p *named, c *roleCredit) engine.Match { return engine.Equal(&p.ID, &c.Person) },
		func(p named, c roleCredit) named { return named{c.Title, p.Name} })
	rows = engine.JoinOn(rows, men,
		func(r *row, m *named) engine.Match { return engine.Equal(&r.ID, &m.ID) },
		func(r row, m named) row { r.Writer = m.Name; return r })
	writers := engine.Summarize(rows, func(r *row, a *scored) agg.Columns {
		return agg.Columns{agg.Key(&a.Name, &r.Writer), agg.Count(&a.Count), agg.Max(&a.Score, &r.Votes), agg.Min(&a.First, &r.Title)}
	})
	return top(writers, 20, func(a scored) int64 { return a.Count })
}

func usesOf(db database, keywords ...any) engine.Dataset[titleKeyword] {
	return engine.SemiJoinOn(read[titleKeyword](db, "title_keywords"), db.lookUp("keywords", keywords...),
		func(u *titleKeyword, k *key) engine.Match { return engine.Equal(&u.Keyword, &k.ID) })
}

func creditsOf(db database, role string) engine.Dataset[roleCredit] {
	return engine.SemiJoinOn(read[roleCredit](db, "credits"), db.lookUp("roles", role),
		func(c *roleCredit, r *key) engine.Match { return engine.Equal(&c.Role, &r.ID) })
}

// creditsByCountryByHand is query 4.
func creditsByCountryByHand(db database) engine.Dataset[sampled] {
	type row struct{ Country, Person string }
	type byTitle = engine.KV[int32, string]
	people := engine.JoinOn(read[credit](db, "credits"), read[named](db, "people", where("name", "prefix", "ba")),
		func(c *credit, p *named) engine.Match { return engine.Equal(&c.Person, &p.ID) },
		func(c credit, p named) byTitle { return engine.Pair(c.Title, p.Name) })
	people = engine.JoinOn(people, usesOf(db, "keyword-0"),
		func(p *byTitle, u *titleKeyword) engine.Match { return engine.Equal(&p.Key, &u.Title) },
		func(p byTitle, _ titleKeyword) byTitle { return p })
	deals := engine.SemiJoinOn(read[titleCompany](db, "title_companies"), usesOf(db, "keyword-0"),
		func(d *titleCompany, u *titleKeyword) engine.Match { return engine.Equal(&d.Title, &u.Title) })
	countries := engine.JoinOn(deals, read[located](db, "companies", where("country", "!=", nil)),
		func(d *titleCompany, c *located) engine.Match { return engine.Equal(&d.Company, &c.ID) },
		func(d titleCompany, c located) byTitle { return engine.Pair(d.Title, c.Country) })
	rows := engine.JoinOn(people, countries,
		func(p, c *byTitle) engine.Match { return engine.Equal(&p.Key, &c.Key) },
		func(p, c byTitle) row { return row{c.Value, p.Value} })
	return sorted(engine.Summarize(rows, func(r *row, a *sampled) agg.Columns {
		return agg.Columns{agg.Key(&a.Name, &r.Country), agg.Count(&a.Count), agg.Min(&a.First, &r.Person)}
	}))
}

// betterSuccessorsByHand is query 5.
func betterSuccessorsByHand(db database) engine.Dataset[succession] {
	type row struct {
		Link                link
		Rating, Year        int32 // of the original
		Original, Successor string
	}
	greater := func(a, b int32) bool { return a > b }
	rows := engine.JoinOn(scoresOf(db, "rating"), read[link](db, "links", where("relation", "=", "sequel", "remake")),
		func(s *score, l *link) engine.Match { return engine.Equal(&s.Title, &l.Title) },
		func(s score, l link) row { return row{Link: l, Rating: s.Value} })
	rows = engine.JoinOn(scoresOf(db, "rating"), rows,
		func(s *score, r *row) engine.Match {
			return engine.Equal(&s.Title, &r.Link.Linked).And(engine.If(&s.Value, &r.Rating, greater))
		},
		func(_ score, r row) row { return r })
	rows = engine.JoinOn(read[datedTitle](db, "titles", where("year", "!=", nil)), rows,
		func(t *datedTitle, r *row) engine.Match { return engine.Equal(&t.ID, &r.Link.Title) },
		func(t datedTitle, r row) row { r.Year, r.Original = t.Year.Value, t.Name; return r })
	rows = engine.JoinOn(read[datedTitle](db, "titles"), rows,
		func(t *datedTitle, r *row) engine.Match {
			return engine.Equal(&t.ID, &r.Link.Linked).And(engine.If(&t.Year.Value, &r.Year, greater))
		},
		func(t datedTitle, r row) row { r.Successor = t.Name; return r })
	return sorted(engine.Summarize(rows, func(r *row, a *succession) agg.Columns {
		return agg.Columns{agg.Key(&a.Relation, &r.Link.Relation), agg.Count(&a.Pairs),
			agg.Min(&a.Original, &r.Original), agg.Min(&a.Successor, &r.Successor)}
	}))
}

// awardedCrewsByHand is query 6.
func awardedCrewsByHand(db database) engine.Dataset[crew] {
	type row struct {
		Credit                        roleCredit
		Festival, Title, Person, Role string
	}
	rows := engine.JoinOn(read[named](db, "titles"), read[award](db, "awards"),
		func(t *named, a *award) engine.Match { return engine.Equal(&t.ID, &a.Title) },
		func(t named, a award) row {
			return row{Credit: roleCredit{Title: t.ID}, Festival: a.Festival, Title: t.Name}
		})
	rows = engine.JoinOn(read[roleCredit](db, "credits"), rows,
		func(c *roleCredit, r *row) engine.Match { return engine.Equal(&c.Title, &r.Credit.Title) },
		func(c roleCredit, r row) row { r.Credit = c; return r })
	rows = engine.JoinOn(read[named](db, "people"), rows,
		func(p *named, r *row) engine.Match { return engine.Equal(&p.ID, &r.Credit.Person) },
		func(p named, r row) row { r.Person = p.Name; return r })
	rows = engine.JoinOn(rows, read[named](db, "roles"),
		func(r *row, role *named) engine.Match { return engine.Equal(&r.Credit.Role, &role.ID) },
		func(r row, role named) row { r.Role = role.Name; return r })
	return sorted(engine.Summarize(rows, func(r *row, a *crew) agg.Columns {
		return agg.Columns{agg.Key(&a.Festival, &r.Festival), agg.Key(&a.Role, &r.Role), agg.Count(&a.Credits),
			agg.Min(&a.Person, &r.Person), agg.Min(&a.Title, &r.Title)}
	}))
}

// allCreditsByHand is query 7. The names come last, so that the large joins move few strings.
func allCreditsByHand(db database) engine.Dataset[workforce] {
	type coded struct {
		Kind, Role int32
		Gender     string
	}
	type classified struct{ Kind, Role, Person int32 }
	type halfNamed struct {
		Role         int32
		Kind, Gender string
	}
	credits := engine.JoinOn(read[roleCredit](db, "credits"), read[classifiedTitle](db, "titles"),
		func(c *roleCredit, t *classifiedTitle) engine.Match { return engine.Equal(&c.Title, &t.ID) },
		func(c roleCredit, t classifiedTitle) classified { return classified{t.Kind, c.Role, c.Person} })
	codes := engine.JoinOn(credits, read[person](db, "people"),
		func(c *classified, p *person) engine.Match { return engine.Equal(&c.Person, &p.ID) },
		func(c classified, p person) coded { return coded{c.Kind, c.Role, p.Gender} })
	kinds := engine.JoinOn(codes, read[named](db, "kinds"),
		func(c *coded, k *named) engine.Match { return engine.Equal(&c.Kind, &k.ID) },
		func(c coded, k named) halfNamed { return halfNamed{c.Role, k.Name, c.Gender} })
	rows := engine.JoinOn(kinds, read[named](db, "roles"),
		func(h *halfNamed, r *named) engine.Match { return engine.Equal(&h.Role, &r.ID) },
		func(h halfNamed, r named) workforce { return workforce{Kind: h.Kind, Role: r.Name, Gender: h.Gender} })
	return sorted(engine.Summarize(rows, func(r, a *workforce) agg.Columns {
		return agg.Columns{agg.Key(&a.Kind, &r.Kind), agg.Key(&a.Role, &r.Role), agg.Key(&a.Gender, &r.Gender), agg.Count(&a.Credits)}
	}))
}

// colleaguesByHand is query 8.
func colleaguesByHand(db database) engine.Dataset[sampled] {
	type row struct{ Colleague, Title string }
	type byPerson = engine.KV[int32, string]
	directed := engine.SemiJoinOn(creditsOf(db, "director"), read[key](db, "people", where("name", "prefix", "kilo")),
		func(c *roleCredit, p *key) engine.Match { return engine.Equal(&c.Person, &p.ID) })
	titles := engine.JoinOn(read[named](db, "titles", where("year", ">=", 2010)), directed,
		func(t *named, c *roleCredit) engine.Match { return engine.Equal(&t.ID, &c.Title) },
		func(t named, _ roleCredit) named { return t })
	worked := engine.JoinOn(read[credit](db, "credits"), titles,
		func(c *credit, t *named) engine.Match { return engine.Equal(&c.Title, &t.ID) },
		func(c credit, t named) byPerson { return engine.Pair(c.Person, t.Name) })
	rows := engine.JoinOn(worked, read[named](db, "people", where("gender", "=", "f")),
		func(w *byPerson, p *named) engine.Match { return engine.Equal(&w.Key, &p.ID) },
		func(w byPerson, p named) row { return row{p.Name, w.Value} })
	people := engine.Summarize(rows, func(r *row, a *sampled) agg.Columns {
		return agg.Columns{agg.Key(&a.Name, &r.Colleague), agg.Count(&a.Count), agg.Min(&a.First, &r.Title)}
	})
	return top(people, 20, func(a sampled) int64 { return a.Count })
}
