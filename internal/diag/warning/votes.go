package warning

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// A task may vote on hundreds of topics, such as the sparse fields that its split lacks. So one counter has a text and all
// the topics that share it.
const (
	placeholder   = "{topic}"
	maxTopicBytes = 16_000 // of all topics of an attempt
	maxVoteBytes  = 3000   // of its different texts; as much again is for texts that were cut to their first clause
)

// votes are those of one attempt.
type votes struct {
	texts                 map[topic]string
	known                 map[string]string // the different texts
	topicBytes, textBytes int
}

type topic struct {
	node int
	name string // escaped
}

// Vote adds a warning that is shown only if every task of the stage votes on its topic. An empty text agrees with the others.
// In the text, {topic} stands for the topic.
func (s *Set) Vote(node int, name, text string) {
	t := topic{node, strings.Clone(url.QueryEscape(name))}
	s.mu.Lock()
	defer s.mu.Unlock()
	v := &s.votes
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
		v.texts[t] = v.keep(shorten(text))
	}
}

// keep returns as much of a text as there is room for.
func (v *votes) keep(text string) string {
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

func (v *votes) addTo(counters map[string]int64, stage int) {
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
		counters[fmt.Sprintf("%s/%d/%d/%s: %s", prefix, stage, g.node, strings.Join(names, ","), g.text)] = 1
	}
}

// polls are the votes of a job's tasks on each topic.
type polls map[pollID][]ballot

type pollID struct{ stage, node, topic string }

// ballot is the votes of n tasks.
type ballot struct {
	text string
	n    int64
}

// add adds the sum of a counter. id is STAGE/OPERATOR/TOPICS.
func (p polls) add(id, text string, n int64) {
	stage, rest, _ := strings.Cut(id, "/")
	node, topics, _ := strings.Cut(rest, "/")
	for name := range strings.SplitSeq(topics, ",") {
		id := pollID{stage, node, name}
		p[id] = append(p[id], ballot{text, n})
	}
}

// addUnanimous adds the most common text of each topic on which all tasks of its stage have voted.
func (p polls) addUnanimous(texts map[string]int64, tasks func(stage int) int) {
	for id, ballots := range p {
		var sum int64
		for _, b := range ballots {
			sum += b.n
		}
		stage, err := strconv.Atoi(id.stage)
		if err != nil || sum != int64(tasks(stage)) {
			continue
		}
		if name, err := url.QueryUnescape(id.topic); err == nil {
			if text := mostCommon(ballots); text != "" {
				texts[shorten(strings.ReplaceAll(shorten(text), placeholder, shorten(name)))] += sum
			}
		}
	}
}

// mostCommon ignores empty texts, and breaks ties by the order of the texts.
func mostCommon(ballots []ballot) (best string) {
	counts := map[string]int64{}
	for _, b := range ballots {
		if b.text == "" {
			continue
		}
		if counts[b.text] += b.n; counts[b.text] > counts[best] || counts[b.text] == counts[best] && b.text < best {
			best = b.text
		}
	}
	return best
}
