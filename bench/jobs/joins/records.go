package main

import "fletch/engine"

// Columns that many tables have.
type (
	key   struct{ ID int32 }
	named struct {
		ID   int32
		Name string
	}
	// located is a company or a city.
	located struct {
		ID      int32
		Country string
	}
	country struct{ Code string }
)

// The film database.
type (
	classifiedTitle struct {
		ID   int32
		Kind int32 `fletch:"kind_id"`
	}
	datedTitle struct {
		ID   int32
		Name string
		Year engine.Optional[int32]
	}
	person struct {
		ID     int32
		Gender string
	}
	credit struct {
		Title  int32 `fletch:"title_id"`
		Person int32 `fletch:"person_id"`
	}
	roleCredit struct {
		Title  int32 `fletch:"title_id"`
		Person int32 `fletch:"person_id"`
		Role   int32 `fletch:"role_id"`
	}
	titleKeyword struct {
		Title   int32 `fletch:"title_id"`
		Keyword int32 `fletch:"keyword_id"`
	}
	titleCompany struct {
		Title   int32 `fletch:"title_id"`
		Company int32 `fletch:"company_id"`
	}
	deal struct {
		Title   int32 `fletch:"title_id"`
		Company int32 `fletch:"company_id"`
		Type    int32 `fletch:"type_id"`
	}
	company struct {
		ID      int32
		Name    string
		Country engine.Optional[string]
	}
	fact struct {
		Title int32 `fletch:"title_id"`
		Type  int32 `fletch:"type_id"`
		Value string
	}
	score struct {
		Title int32 `fletch:"title_id"`
		Type  int32 `fletch:"type_id"`
		Value int32
	}
	link struct {
		Title    int32 `fletch:"title_id"`
		Linked   int32 `fletch:"linked_id"`
		Relation string
	}
	award struct {
		Title    int32 `fletch:"title_id"`
		Festival string
	}
)

// The social network.
type (
	// longKey is the id of a member or a message.
	longKey struct{ ID int64 }
	member  struct {
		ID   int64
		Name string
	}
	resident struct {
		ID   int64
		City int32 `fletch:"city_id"`
	}
	friendship struct {
		Member int64 `fletch:"member_id"`
		Friend int64 `fletch:"friend_id"`
	}
	forum struct {
		ID        int32
		Title     string
		Moderator engine.Optional[int64] `fletch:"moderator_id"`
	}
	message struct {
		ID     int64
		Author int64 `fletch:"author_id"`
	}
	post struct {
		ID    int64
		Forum engine.Optional[int32] `fletch:"forum_id"`
	}
	reply struct {
		ID     int64
		Parent engine.Optional[int64] `fletch:"parent_id"`
	}
	signedReply struct {
		Author int64                  `fletch:"author_id"`
		Parent engine.Optional[int64] `fletch:"parent_id"`
	}
	messageTag struct {
		Message int64 `fletch:"message_id"`
		Tag     int32 `fletch:"tag_id"`
	}
	tag struct {
		ID    int32
		Class int32 `fletch:"class_id"`
	}
	like struct {
		Message int64 `fletch:"message_id"`
	}
)
