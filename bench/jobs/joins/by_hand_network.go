package main

import (
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/parquetio"
)

// busyForumsByHand is query 9.
func busyForumsByHand(db database) engine.Dataset[forumActivity] {
	type inForum = engine.KV[int64, named] // by message
	cities := engine.SemiJoinOn(read[located](db, "cities"), read[country](db, "countries", where("name", "=", "country-0")),
		func(c *located, n *country) engine.Match { return engine.Equal(&c.Country, &n.Code) })
	moderators := engine.SemiJoinOn(read[resident](db, "members"), cities,
		func(m *resident, c *located) engine.Match { return engine.Equal(&m.City, &c.ID) })
	forums := engine.SemiJoinOn(read[forum](db, "forums"), moderators,
		func(f *forum, m *resident) engine.Match { return engine.Equal(&f.Moderator.Value, &m.ID) })
	posts := engine.JoinOn(read[post](db, "messages"), forums,
		func(p *post, f *forum) engine.Match { return engine.Equal(&p.Forum.Value, &f.ID) },
		func(p post, f forum) inForum { return engine.Pair(p.ID, named{f.ID, f.Title}) })
	tags := engine.SemiJoinOn(read[tag](db, "tags"), db.lookUp("tag_classes", "class-2"),
		func(t *tag, c *key) engine.Match { return engine.Equal(&t.Class, &c.ID) })
	tagged := engine.SemiJoinOn(read[messageTag](db, "message_tags"), tags,
		func(m *messageTag, t *tag) engine.Match { return engine.Equal(&m.Tag, &t.ID) })
	replies := engine.JoinOn(read[reply](db, "messages"), tagged,
		func(r *reply, m *messageTag) engine.Match { return engine.Equal(&r.ID, &m.Message) },
		func(r reply, _ messageTag) reply { return r })
	rows := engine.JoinOn(replies, posts,
		func(r *reply, p *inForum) engine.Match { return engine.Equal(&r.Parent.Value, &p.Key) },
		func(_ reply, p inForum) named { return p.Value })
	answers := engine.Summarize(rows, func(f *named, a *forumActivity) agg.Columns {
		return agg.Columns{agg.Key(&a.Forum, &f.ID), agg.Key(&a.Title, &f.Name), agg.Count(&a.Replies)}
	})
	return top(answers, 20, func(a forumActivity) int64 { return a.Replies })
}

// likedAuthorsByHand is query 10.
func likedAuthorsByHand(db database) engine.Dataset[tally] {
	type signed = engine.KV[int64, string] // a message and the name of its author
	messages := engine.JoinOn(read[message](db, "messages"), taggedWith(db, "tag-5"),
		func(m *message, t *messageTag) engine.Match { return engine.Equal(&m.ID, &t.Message) },
		func(m message, _ messageTag) message { return m })
	authors := engine.JoinOn(messages, read[member](db, "members"),
		func(m *message, a *member) engine.Match { return engine.Equal(&m.Author, &a.ID) },
		func(m message, a member) signed { return engine.Pair(m.ID, a.Name) })
	names := engine.JoinOn(read[like](db, "likes"), authors,
		func(l *like, s *signed) engine.Match { return engine.Equal(&l.Message, &s.Key) },
		func(_ like, s signed) string { return s.Value })
	return topCounts(engine.Count(names), 100)
}

func taggedWith(db database, name string) engine.Dataset[messageTag] {
	return engine.SemiJoinOn(read[messageTag](db, "message_tags"), db.lookUp("tags", name),
		func(m *messageTag, t *key) engine.Match { return engine.Equal(&m.Tag, &t.ID) })
}

// relatedTagsByHand is query 11.
func relatedTagsByHand(db database) engine.Dataset[tally] {
	replies := engine.JoinOn(read[reply](db, "messages"), taggedWith(db, "tag-20"),
		func(r *reply, t *messageTag) engine.Match { return engine.Equal(&r.Parent.Value, &t.Message) },
		func(r reply, _ messageTag) longKey { return longKey{r.ID} })
	return topCounts(otherTags(db, replies, "tag-20"), 100)
}

// otherTags counts the tags of some messages, except one.
func otherTags(db database, messages engine.Dataset[longKey], except string) engine.Dataset[tally] {
	tags := engine.JoinOn(read[messageTag](db, "message_tags"), messages,
		func(t *messageTag, m *longKey) engine.Match { return engine.Equal(&t.Message, &m.ID) },
		func(t messageTag, _ longKey) key { return key{t.Tag} })
	return engine.Count(engine.JoinOn(tags, read[named](db, "tags", where("name", "!=", except)),
		func(k *key, t *named) engine.Match { return engine.Equal(&k.ID, &t.ID) },
		func(_ key, t named) string { return t.Name }))
}

// friendsTagsByHand is query 12.
func friendsTagsByHand(db database) engine.Dataset[tally] {
	friendsOf := func(members engine.Dataset[longKey]) engine.Dataset[longKey] {
		return engine.JoinOn(read[friendship](db, "friendships"), members,
			func(f *friendship, m *longKey) engine.Match { return engine.Equal(&f.Member, &m.ID) },
			func(f friendship, _ longKey) longKey { return longKey{f.Friend} })
	}
	authors := friendsOf(friendsOf(read[longKey](db, "members", where("name", "=", "member-600"))))
	tagged := engine.JoinOn(read[message](db, "messages", where("parent_id", "=", nil)), taggedWith(db, "tag-10"),
		func(m *message, t *messageTag) engine.Match { return engine.Equal(&m.ID, &t.Message) },
		func(m message, _ messageTag) message { return m })
	posts := engine.JoinOn(tagged, authors,
		func(m *message, a *longKey) engine.Match { return engine.Equal(&m.Author, &a.ID) },
		func(m message, _ longKey) longKey { return longKey{m.ID} })
	return topCounts(otherTags(db, posts, "tag-10"), 10)
}

// repliesToFriendsByHand is query 13.
func repliesToFriendsByHand(db database) engine.Dataset[tally] {
	type inCountry = engine.KV[int64, string] // by member
	pairs := engine.JoinOn(read[signedReply](db, "messages"), read[message](db, "messages", where("parent_id", "=", nil)),
		func(r *signedReply, p *message) engine.Match { return engine.Equal(&r.Parent.Value, &p.ID) },
		func(r signedReply, p message) friendship { return friendship{r.Author, p.Author} })
	pairs = engine.SemiJoinOn(pairs, read[friendship](db, "friendships"), func(p, f *friendship) engine.Match {
		return engine.Equal(&p.Member, &f.Member).And(engine.Equal(&p.Friend, &f.Friend))
	})
	members := engine.JoinOn(read[resident](db, "members"), read[located](db, "cities"),
		func(m *resident, c *located) engine.Match { return engine.Equal(&m.City, &c.ID) },
		func(m resident, c located) inCountry { return engine.Pair(m.ID, c.Country) })
	countries := engine.JoinOn(pairs, members,
		func(p *friendship, m *inCountry) engine.Match { return engine.Equal(&p.Member, &m.Key) },
		func(_ friendship, m inCountry) string { return m.Value })
	return sorted(engine.Count(countries))
}

// trianglesByHand is query 14. All three sides come from the friendships within the country.
func trianglesByHand(db database) engine.Dataset[engine.KV[int32, int64]] {
	type path struct {
		From, To int64
		City     int32 // of the first member
	}
	residents := func() engine.Dataset[resident] {
		return engine.SemiJoinOn(read[resident](db, "members"), read[key](db, "cities", where("country", "=", "AA")),
			func(m *resident, c *key) engine.Match { return engine.Equal(&m.City, &c.ID) })
	}
	rising := read[friendship](db, "friendships", where("member_id", "<", parquetio.Column("friend_id")))
	sides := engine.JoinOn(rising, residents(),
		func(f *friendship, m *resident) engine.Match { return engine.Equal(&f.Member, &m.ID) },
		func(f friendship, m resident) path { return path{f.Member, f.Friend, m.City} })
	sides = engine.SemiJoinOn(sides, residents(), func(p *path, m *resident) engine.Match { return engine.Equal(&p.To, &m.ID) })
	open := engine.JoinOn(sides, sides,
		func(ab, bc *path) engine.Match { return engine.Equal(&ab.To, &bc.From) },
		func(ab, bc path) path { return path{ab.From, bc.To, ab.City} })
	cities := engine.JoinOn(open, sides,
		func(abc, ac *path) engine.Match {
			return engine.Equal(&abc.From, &ac.From).And(engine.Equal(&abc.To, &ac.To))
		},
		func(abc, _ path) int32 { return abc.City })
	return topCounts(engine.Count(cities), 20)
}
