// Package vote finds out what holds for a whole input, of which each task sees a part. An attempt reports its votes as
// tallies, and a topic counts only if all tasks of a stage have voted on it. The package is pure, because the masters'
// state uses it.
package vote

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"fletch/internal/base/diag/tally"
	"fletch/internal/base/text/truncate"
)

// A task may vote on hundreds of topics, such as the sparse fields that its split lacks. So one tally has a text and
// all the topics that share it.
const (
	placeholder   = "{topic}"
	maxBytes      = 1000   // of a text
	maxTopicBytes = 16_000 // of all topics of an attempt
	maxVoteBytes  = 3000   // of its different texts; as much again is for texts that were cut to their first clause
)

// Votes are those of one attempt, of one kind. The zero value is empty.
type Votes struct {
	texts                 map[topic]string
	known                 map[string]string // the different texts
	topicBytes, textBytes int
}

type topic struct {
	node int
	name string // escaped
}

// IsEmpty reports whether there is no vote.
func (v *Votes) IsEmpty() bool { return len(v.texts) == 0 }

// Add adds an operator's vote on a topic, whose name is escaped as in a URL query. An empty text agrees with the
// others. In the text, {topic} stands for the topic.
func (v *Votes) Add(node int, name, text string) {
	t := topic{node, strings.Clone(name)}
	if v.texts == nil {
		v.texts, v.known = map[topic]string{}, map[string]string{}
	}
	old, voted := v.texts[t]
	if !voted {
		if v.topicBytes+len(t.name) >= maxTopicBytes {
			return
		}
		v.topicBytes += len(t.name) + 1
	}
	if old == "" {
		v.texts[t] = v.keep(Shorten(text))
	}
}

// keep returns as much of a text as there is room for.
func (v *Votes) keep(text string) string {
	if v.known[text] == "" && v.textBytes+len(text) > maxVoteBytes {
		text, _, _ = strings.Cut(text, ";")
	}
	if v.known[text] == "" && v.textBytes+len(text) <= 2*maxVoteBytes {
		text = strings.Clone(text)
		v.known[text] = text
		v.textBytes += len(text)
	}
	return v.known[text]
}

// AddTo adds the votes to the tallies of a task of the given stage.
func (v *Votes) AddTo(counts tally.Counts, kind tally.Kind, stage int) {
	type group struct {
		node int
		text string
	}
	groups := map[group][]string{}
	for t, text := range v.texts {
		g := group{t.node, text}
		groups[g] = append(groups[g], t.name)
	}
	for g, names := range groups {
		slices.Sort(names)
		counts[tally.Key{Kind: kind, Stage: stage, Node: g.node, Topics: strings.Join(names, ","), Text: g.text}] = 1
	}
}

// Unanimous returns the most common text of each topic on which all tasks of its stage have voted, and their number.
func Unanimous(sums tally.Counts, kind tally.Kind, tasks func(stage int) int) map[string]int64 {
	type poll struct {
		stage int
		topic topic
	}
	polls := map[poll]map[string]int64{} // the number of votes for each text
	for key, n := range sums {
		if key.Kind != kind {
			continue
		}
		for name := range strings.SplitSeq(key.Topics, ",") {
			p := poll{key.Stage, topic{key.Node, name}}
			if polls[p] == nil {
				polls[p] = map[string]int64{}
			}
			polls[p][key.Text] += n
		}
	}
	texts := map[string]int64{}
	for p, votes := range polls {
		text, voters := mostCommon(votes)
		name, err := unescape(p.topic.name)
		if err == nil && text != "" && voters == int64(tasks(p.stage)) {
			texts[Shorten(strings.ReplaceAll(Shorten(text), placeholder, Shorten(name)))] += voters
		}
	}
	return texts
}

// unescape undoes url.QueryEscape, whose package pure code may not import.
func unescape(name string) (string, error) {
	return strconv.Unquote(`"` + strings.NewReplacer("%", `\x`, "+", " ").Replace(name) + `"`)
}

// mostCommon ignores empty texts, and breaks ties by the order of the texts.
func mostCommon(votes map[string]int64) (best string, voters int64) {
	for _, text := range slices.Sorted(maps.Keys(votes)) {
		voters += votes[text]
		if best == "" || votes[text] > votes[best] {
			best = text
		}
	}
	return best, voters
}

// Shorten limits the length of a text, and makes it valid UTF-8, as the texts of messages must be.
func Shorten(text string) string {
	text = strings.ToValidUTF8(text[:min(len(text), 2*maxBytes)], "\uFFFD")
	return truncate.Within(text, maxBytes, "...")
}
