package main

import (
	"fletch/engine"
	"fletch/engine/agg"
)

// rareKeywords is query 1.
func rareKeywords(db database) engine.Dataset[keywordUse] {
	type row struct {
		Credit                 credit
		Person, Title, Keyword named
		Use                    titleKeyword
	}
	keywords := read[named](db, "keywords", where("name", "=", "keyword-310", "keyword-520", "keyword-2500"))
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Credit, read[credit](db, "credits")),
			engine.In(&r.Person, read[named](db, "people", where("name", "prefix", "di")), engine.Equal(&r.Person.ID, &r.Credit.Person)),
			engine.In(&r.Title, read[named](db, "titles", where("year", ">", 2000)), engine.Equal(&r.Title.ID, &r.Credit.Title)),
			engine.In(&r.Use, read[titleKeyword](db, "title_keywords"), engine.Equal(&r.Use.Title, &r.Title.ID)),
			engine.In(&r.Keyword, keywords, engine.Equal(&r.Keyword.ID, &r.Use.Keyword)),
		}
	})
	return sorted(engine.Summarize(rows, func(r *row, a *keywordUse) agg.Columns {
		return agg.Columns{agg.Key(&a.Keyword, &r.Keyword.Name), agg.Count(&a.Credits),
			agg.Min(&a.Person, &r.Person.Name), agg.Min(&a.Title, &r.Title.Name)}
	}))
}

// releases is query 2.
func releases(db database) engine.Dataset[scored] {
	type row struct {
		Title                               classifiedTitle
		Kind, FactType, ScoreType, DealType key
		Fact                                fact
		Score                               score
		Deal                                deal
		Company                             company
		Country                             country
	}
	countries := read[country](db, "countries", where("name", "=", "country-1"))
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Title, read[classifiedTitle](db, "titles")),
			engine.In(&r.Kind, db.lookUp("kinds", "film"), engine.Equal(&r.Kind.ID, &r.Title.Kind)),
			engine.In(&r.Fact, read[fact](db, "facts"), engine.Equal(&r.Fact.Title, &r.Title.ID)),
			engine.In(&r.FactType, db.lookUp("fact_types", "release"), engine.Equal(&r.FactType.ID, &r.Fact.Type)),
			engine.In(&r.Score, read[score](db, "scores"), engine.Equal(&r.Score.Title, &r.Title.ID)),
			engine.In(&r.ScoreType, db.lookUp("fact_types", "rating"), engine.Equal(&r.ScoreType.ID, &r.Score.Type)),
			engine.In(&r.Deal, read[deal](db, "title_companies"), engine.Equal(&r.Deal.Title, &r.Title.ID)),
			engine.In(&r.DealType, db.lookUp("company_types", "production"), engine.Equal(&r.DealType.ID, &r.Deal.Type)),
			engine.In(&r.Company, read[company](db, "companies"), engine.Equal(&r.Company.ID, &r.Deal.Company)),
			engine.In(&r.Country, countries, engine.Equal(&r.Country.Code, &r.Company.Country.Value)),
		}
	})
	companies := engine.Summarize(rows, func(r *row, a *scored) agg.Columns {
		return agg.Columns{agg.Key(&a.Name, &r.Company.Name), agg.Count(&a.Count),
			agg.Max(&a.Score, &r.Score.Value), agg.Min(&a.First, &r.Fact.Value)}
	})
	return top(companies, 20, func(a scored) int64 { return a.Count })
}

// horrorWriters is query 3.
func horrorWriters(db database) engine.Dataset[scored] {
	type row struct {
		Credit                             roleCredit
		Role, FactType, ScoreType, Keyword key
		Person, Title                      named
		Fact                               fact
		Score                              score
		Use                                titleKeyword
	}
	keywords := db.lookUp("keywords", "keyword-600", "keyword-601", "keyword-602", "keyword-603", "keyword-604")
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Credit, read[roleCredit](db, "credits")),
			engine.In(&r.Role, db.lookUp("roles", "writer"), engine.Equal(&r.Role.ID, &r.Credit.Role)),
			engine.In(&r.Person, read[named](db, "people", where("gender", "=", "m")), engine.Equal(&r.Person.ID, &r.Credit.Person)),
			engine.In(&r.Title, read[named](db, "titles"), engine.Equal(&r.Title.ID, &r.Credit.Title)),
			engine.In(&r.Fact, read[fact](db, "facts", where("value", "=", "horror")), engine.Equal(&r.Fact.Title, &r.Title.ID)),
			engine.In(&r.FactType, db.lookUp("fact_types", "genre"), engine.Equal(&r.FactType.ID, &r.Fact.Type)),
			engine.In(&r.Score, read[score](db, "scores"), engine.Equal(&r.Score.Title, &r.Title.ID)),
			engine.In(&r.ScoreType, db.lookUp("fact_types", "votes"), engine.Equal(&r.ScoreType.ID, &r.Score.Type)),
			engine.In(&r.Use, read[titleKeyword](db, "title_keywords"), engine.Equal(&r.Use.Title, &r.Title.ID)),
			engine.In(&r.Keyword, keywords, engine.Equal(&r.Keyword.ID, &r.Use.Keyword)),
		}
	})
	writers := engine.Summarize(rows, func(r *row, a *scored) agg.Columns {
		return agg.Columns{agg.Key(&a.Name, &r.Person.Name), agg.Count(&a.Count),
			agg.Max(&a.Score, &r.Score.Value), agg.Min(&a.First, &r.Title.Name)}
	})
	return top(writers, 20, func(a scored) int64 { return a.Count })
}

// creditsByCountry is query 4.
func creditsByCountry(db database) engine.Dataset[sampled] {
	type row struct {
		Person  named
		Credit  credit
		Use     titleKeyword
		Keyword key
		Deal    titleCompany
		Company located
	}
	companies := read[located](db, "companies", where("country", "!=", nil))
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Person, read[named](db, "people", where("name", "prefix", "ba"))),
			engine.In(&r.Credit, read[credit](db, "credits"), engine.Equal(&r.Credit.Person, &r.Person.ID)),
			engine.In(&r.Use, read[titleKeyword](db, "title_keywords"), engine.Equal(&r.Use.Title, &r.Credit.Title)),
			engine.In(&r.Keyword, db.lookUp("keywords", "keyword-0"), engine.Equal(&r.Keyword.ID, &r.Use.Keyword)),
			engine.In(&r.Deal, read[titleCompany](db, "title_companies"), engine.Equal(&r.Deal.Title, &r.Credit.Title)),
			engine.In(&r.Company, companies, engine.Equal(&r.Company.ID, &r.Deal.Company)),
		}
	})
	return sorted(engine.Summarize(rows, func(r *row, a *sampled) agg.Columns {
		return agg.Columns{agg.Key(&a.Name, &r.Company.Country), agg.Count(&a.Count), agg.Min(&a.First, &r.Person.Name)}
	}))
}

// betterSuccessors is query 5.
func betterSuccessors(db database) engine.Dataset[succession] {
	type row struct {
		Old, New           datedTitle
		OldScore, NewScore score
		Link               link
		Type               key
	}
	titles, scores := read[datedTitle](db, "titles"), read[score](db, "scores")
	links := read[link](db, "links", where("relation", "=", "sequel", "remake"))
	greater := func(a, b int32) bool { return a > b }
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Old, titles),
			engine.In(&r.OldScore, scores, engine.Equal(&r.OldScore.Title, &r.Old.ID)),
			engine.In(&r.Link, links, engine.Equal(&r.Link.Title, &r.Old.ID)),
			engine.In(&r.New, titles, engine.Equal(&r.New.ID, &r.Link.Linked), engine.If(&r.New.Year.Value, &r.Old.Year.Value, greater)),
			engine.In(&r.NewScore, scores,
				engine.Equal(&r.NewScore.Title, &r.New.ID), engine.If(&r.NewScore.Value, &r.OldScore.Value, greater)),
			engine.In(&r.Type, db.lookUp("fact_types", "rating"),
				engine.Equal(&r.Type.ID, &r.OldScore.Type), engine.Equal(&r.Type.ID, &r.NewScore.Type)),
		}
	})
	return sorted(engine.Summarize(rows, func(r *row, a *succession) agg.Columns {
		return agg.Columns{agg.Key(&a.Relation, &r.Link.Relation), agg.Count(&a.Pairs),
			agg.Min(&a.Original, &r.Old.Name), agg.Min(&a.Successor, &r.New.Name)}
	}))
}

// awardedCrews is query 6.
func awardedCrews(db database) engine.Dataset[crew] {
	type row struct {
		Person, Role, Title named
		Credit              roleCredit
		Award               award
	}
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Person, read[named](db, "people")),
			engine.In(&r.Credit, read[roleCredit](db, "credits"), engine.Equal(&r.Credit.Person, &r.Person.ID)),
			engine.In(&r.Role, read[named](db, "roles"), engine.Equal(&r.Role.ID, &r.Credit.Role)),
			engine.In(&r.Title, read[named](db, "titles"), engine.Equal(&r.Title.ID, &r.Credit.Title)),
			engine.In(&r.Award, read[award](db, "awards"), engine.Equal(&r.Award.Title, &r.Title.ID)),
		}
	})
	return sorted(engine.Summarize(rows, func(r *row, a *crew) agg.Columns {
		return agg.Columns{agg.Key(&a.Festival, &r.Award.Festival), agg.Key(&a.Role, &r.Role.Name), agg.Count(&a.Credits),
			agg.Min(&a.Person, &r.Person.Name), agg.Min(&a.Title, &r.Title.Name)}
	}))
}

// allCredits is query 7.
func allCredits(db database) engine.Dataset[workforce] {
	type row struct {
		Credit     roleCredit
		Title      classifiedTitle
		Kind, Role named
		Person     person
	}
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Credit, read[roleCredit](db, "credits")),
			engine.In(&r.Title, read[classifiedTitle](db, "titles"), engine.Equal(&r.Title.ID, &r.Credit.Title)),
			engine.In(&r.Kind, read[named](db, "kinds"), engine.Equal(&r.Kind.ID, &r.Title.Kind)),
			engine.In(&r.Person, read[person](db, "people"), engine.Equal(&r.Person.ID, &r.Credit.Person)),
			engine.In(&r.Role, read[named](db, "roles"), engine.Equal(&r.Role.ID, &r.Credit.Role)),
		}
	})
	return sorted(engine.Summarize(rows, func(r *row, a *workforce) agg.Columns {
		return agg.Columns{agg.Key(&a.Kind, &r.Kind.Name), agg.Key(&a.Role, &r.Role.Name), agg.Key(&a.Gender, &r.Person.Gender),
			agg.Count(&a.Credits)}
	}))
}

// colleagues is query 8.
func colleagues(db database) engine.Dataset[sampled] {
	type row struct {
		Title, Colleague named
		Directed, Worked roleCredit
		Director, Role   key
	}
	credits := read[roleCredit](db, "credits")
	directors, women := read[key](db, "people", where("name", "prefix", "kilo")), read[named](db, "people", where("gender", "=", "f"))
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Title, read[named](db, "titles", where("year", ">=", 2010))),
			engine.In(&r.Directed, credits, engine.Equal(&r.Directed.Title, &r.Title.ID)),
			engine.In(&r.Director, directors, engine.Equal(&r.Director.ID, &r.Directed.Person)),
			engine.In(&r.Role, db.lookUp("roles", "director"), engine.Equal(&r.Role.ID, &r.Directed.Role)),
			engine.In(&r.Worked, credits, engine.Equal(&r.Worked.Title, &r.Title.ID)),
			engine.In(&r.Colleague, women, engine.Equal(&r.Colleague.ID, &r.Worked.Person)),
		}
	})
	people := engine.Summarize(rows, func(r *row, a *sampled) agg.Columns {
		return agg.Columns{agg.Key(&a.Name, &r.Colleague.Name), agg.Count(&a.Count), agg.Min(&a.First, &r.Title.Name)}
	})
	return top(people, 20, func(a sampled) int64 { return a.Count })
}
