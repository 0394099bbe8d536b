package main

import (
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/parquetio"
)

// busyForums is query 9.
func busyForums(db database) engine.Dataset[forumActivity] {
	type row struct {
		Reply     reply
		Post      post
		Tagged    messageTag
		Tag       tag
		Class     key
		Forum     forum
		Moderator resident
		City      located
		Country   country
	}
	countries := read[country](db, "countries", where("name", "=", "country-0"))
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Reply, read[reply](db, "messages")),
			engine.In(&r.Post, read[post](db, "messages"), engine.Equal(&r.Post.ID, &r.Reply.Parent.Value)),
			engine.In(&r.Tagged, read[messageTag](db, "message_tags"), engine.Equal(&r.Tagged.Message, &r.Reply.ID)),
			engine.In(&r.Tag, read[tag](db, "tags"), engine.Equal(&r.Tag.ID, &r.Tagged.Tag)),
			engine.In(&r.Class, db.lookUp("tag_classes", "class-2"), engine.Equal(&r.Class.ID, &r.Tag.Class)),
			engine.In(&r.Forum, read[forum](db, "forums"), engine.Equal(&r.Forum.ID, &r.Post.Forum.Value)),
			engine.In(&r.Moderator, read[resident](db, "members"), engine.Equal(&r.Moderator.ID, &r.Forum.Moderator.Value)),
			engine.In(&r.City, read[located](db, "cities"), engine.Equal(&r.City.ID, &r.Moderator.City)),
			engine.In(&r.Country, countries, engine.Equal(&r.Country.Code, &r.City.Country)),
		}
	})
	forums := engine.Summarize(rows, func(r *row, a *forumActivity) agg.Columns {
		return agg.Columns{agg.Key(&a.Forum, &r.Forum.ID), agg.Key(&a.Title, &r.Forum.Title), agg.Count(&a.Replies)}
	})
	return top(forums, 20, func(a forumActivity) int64 { return a.Replies })
}

// likedAuthors is query 10.
func likedAuthors(db database) engine.Dataset[tally] {
	type row struct {
		Author  member
		Message message
		Like    like
		Tagged  messageTag
		Tag     key
	}
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Author, read[member](db, "members")),
			engine.In(&r.Message, read[message](db, "messages"), engine.Equal(&r.Message.Author, &r.Author.ID)),
			engine.In(&r.Like, read[like](db, "likes"), engine.Equal(&r.Like.Message, &r.Message.ID)),
			engine.In(&r.Tagged, read[messageTag](db, "message_tags"), engine.Equal(&r.Tagged.Message, &r.Message.ID)),
			engine.In(&r.Tag, db.lookUp("tags", "tag-5"), engine.Equal(&r.Tag.ID, &r.Tagged.Tag)),
		}
	})
	return topCounts(engine.Count(engine.Map(rows, func(r row) string { return r.Author.Name })), 100)
}

// relatedTags is query 11.
func relatedTags(db database) engine.Dataset[tally] {
	type row struct {
		Tag               key
		OnParent, OnReply messageTag
		Reply             reply
		Related           named
	}
	tagged := read[messageTag](db, "message_tags")
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Tag, db.lookUp("tags", "tag-20")),
			engine.In(&r.OnParent, tagged, engine.Equal(&r.OnParent.Tag, &r.Tag.ID)),
			engine.In(&r.Reply, read[reply](db, "messages"), engine.Equal(&r.Reply.Parent.Value, &r.OnParent.Message)),
			engine.In(&r.OnReply, tagged, engine.Equal(&r.OnReply.Message, &r.Reply.ID)),
			engine.In(&r.Related, read[named](db, "tags", where("name", "!=", "tag-20")), engine.Equal(&r.Related.ID, &r.OnReply.Tag)),
		}
	})
	return topCounts(engine.Count(engine.Map(rows, func(r row) string { return r.Related.Name })), 100)
}

// friendsTags is query 12.
func friendsTags(db database) engine.Dataset[tally] {
	type row struct {
		Me                 longKey
		First, Second      friendship
		Post               message
		Tagged, AlsoTagged messageTag
		Tag                key
		Other              named
	}
	friendships, tagged := read[friendship](db, "friendships"), read[messageTag](db, "message_tags")
	posts := read[message](db, "messages", where("parent_id", "=", nil))
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Me, read[longKey](db, "members", where("name", "=", "member-600"))),
			engine.In(&r.First, friendships, engine.Equal(&r.First.Member, &r.Me.ID)),
			engine.In(&r.Second, friendships, engine.Equal(&r.Second.Member, &r.First.Friend)),
			engine.In(&r.Post, posts, engine.Equal(&r.Post.Author, &r.Second.Friend)),
			engine.In(&r.Tagged, tagged, engine.Equal(&r.Tagged.Message, &r.Post.ID)),
			engine.In(&r.Tag, db.lookUp("tags", "tag-10"), engine.Equal(&r.Tag.ID, &r.Tagged.Tag)),
			engine.In(&r.AlsoTagged, tagged, engine.Equal(&r.AlsoTagged.Message, &r.Post.ID)),
			engine.In(&r.Other, read[named](db, "tags", where("name", "!=", "tag-10")), engine.Equal(&r.Other.ID, &r.AlsoTagged.Tag)),
		}
	})
	return topCounts(engine.Count(engine.Map(rows, func(r row) string { return r.Other.Name })), 10)
}

// repliesToFriends is query 13.
func repliesToFriends(db database) engine.Dataset[tally] {
	type row struct {
		Reply   signedReply
		Post    message
		Friends friendship
		Member  resident
		City    located
	}
	posts := read[message](db, "messages", where("parent_id", "=", nil))
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.Reply, read[signedReply](db, "messages")),
			engine.In(&r.Post, posts, engine.Equal(&r.Post.ID, &r.Reply.Parent.Value)),
			engine.In(&r.Friends, read[friendship](db, "friendships"),
				engine.Equal(&r.Friends.Member, &r.Reply.Author), engine.Equal(&r.Friends.Friend, &r.Post.Author)),
			engine.In(&r.Member, read[resident](db, "members"), engine.Equal(&r.Member.ID, &r.Friends.Member)),
			engine.In(&r.City, read[located](db, "cities"), engine.Equal(&r.City.ID, &r.Member.City)),
		}
	})
	return sorted(engine.Count(engine.Map(rows, func(r row) string { return r.City.Country })))
}

// triangles is query 14.
func triangles(db database) engine.Dataset[engine.KV[int32, int64]] {
	type row struct {
		CityA, CityB, CityC key
		A, B, C             resident
		AB, BC, AC          friendship
	}
	cities, members := read[key](db, "cities", where("country", "=", "AA")), read[resident](db, "members")
	rising := read[friendship](db, "friendships", where("member_id", "<", parquetio.Column("friend_id")))
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.CityA, cities),
			engine.In(&r.A, members, engine.Equal(&r.A.City, &r.CityA.ID)),
			engine.In(&r.AB, rising, engine.Equal(&r.AB.Member, &r.A.ID)),
			engine.In(&r.B, members, engine.Equal(&r.B.ID, &r.AB.Friend)),
			engine.In(&r.CityB, cities, engine.Equal(&r.CityB.ID, &r.B.City)),
			engine.In(&r.BC, rising, engine.Equal(&r.BC.Member, &r.B.ID)),
			engine.In(&r.C, members, engine.Equal(&r.C.ID, &r.BC.Friend)),
			engine.In(&r.CityC, cities, engine.Equal(&r.CityC.ID, &r.C.City)),
			engine.In(&r.AC, read[friendship](db, "friendships"), engine.Equal(&r.AC.Member, &r.A.ID), engine.Equal(&r.AC.Friend, &r.C.ID)),
		}
	})
	return topCounts(engine.Count(engine.Map(rows, func(r row) int32 { return r.CityA.ID })), 20)
}
